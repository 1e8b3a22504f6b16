/* SPDX-License-Identifier: BSD-3-Clause */
/* NBD's handshake up to TLS; see starttls.h. All numbers are big-endian. */
#include "apps/disk/tls_relay/starttls.h"

#include <endian.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define OPTION_MAGIC "IHAVEOPT"
#define REPLY_MAGIC  UINT64_C(0x3e889045565a9)
#define MAGIC_LEN    8u
/** An option has an export's name of up to 4 KiB, and little else [bytes]. */
#define OPTION_DATA_MAX 8192u

#define OPT_EXPORT_NAME  1u
#define OPT_ABORT        2u
#define OPT_STARTTLS     5u
#define REP_ACK          1u
#define REP_ERR_TLS_REQD 0x80000005u

/** With the flags FIXED_NEWSTYLE and NO_ZEROES, as nbdkit sends it. */
static const char greeting[] = "NBDMAGIC" OPTION_MAGIC "\0\3";
#define GREETING_LEN (sizeof greeting - 1)

static bool receive_all(int fd, void *buf, size_t len)
{
	errno = ECONNRESET; /* the cause of a short read */
	return len == 0 || recv(fd, buf, len, MSG_WAITALL) == (ssize_t)len;
}

static bool send_all(int fd, const void *data, size_t len)
{
	return send(fd, data, len, MSG_NOSIGNAL) == (ssize_t)len;
}

static bool receive_word(int fd, uint32_t *ret)
{
	uint32_t word;

	if (!receive_all(fd, &word, sizeof word)) {
		return false;
	}
	*ret = be32toh(word);
	return true;
}

/** Reads exactly one option, so that no cleartext behind it can pass for a part of TLS. */
static bool receive_option(int fd, uint32_t *ret)
{
	char data[OPTION_DATA_MAX];
	uint32_t len;

	return receive_all(fd, data, MAGIC_LEN) && memcmp(data, OPTION_MAGIC, MAGIC_LEN) == 0 &&
	       receive_word(fd, ret) && receive_word(fd, &len) && len <= sizeof data &&
	       receive_all(fd, data, len);
}

static bool reply(int fd, uint32_t option, uint32_t type)
{
	const uint32_t words[] = {htobe32(REPLY_MAGIC >> 32), htobe32(REPLY_MAGIC & UINT32_MAX),
		htobe32(option), htobe32(type), 0};

	return send_all(fd, words, sizeof words);
}

enum cn_starttls cn_starttls_accept(int fd, uint32_t *ret_flags)
{
	enum cn_starttls outcome = CN_STARTTLS_GONE;
	uint32_t option;

	if (!send_all(fd, greeting, GREETING_LEN) || !receive_word(fd, ret_flags)) {
		return outcome;
	}
	while (receive_option(fd, &option)) {
		if (option == OPT_STARTTLS || option == OPT_ABORT) {
			return reply(fd, option, REP_ACK) && option == OPT_STARTTLS
				       ? CN_STARTTLS_BEGIN
				       : outcome;
		}
		outcome = CN_STARTTLS_CLEARTEXT;
		/* NBD has no way to refuse that option but to hang up. */
		if (option == OPT_EXPORT_NAME || !reply(fd, option, REP_ERR_TLS_REQD)) {
			break;
		}
	}
	return outcome;
}

int cn_starttls_connect(const char *path, uint32_t flags)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const uint32_t word = htobe32(flags);
	const size_t len = strlen(path);
	char theirs[GREETING_LEN];
	int error = 0;
	int fd;

	if (len >= sizeof address.sun_path) {
		return -ENAMETOOLONG;
	}
	memcpy(address.sun_path, path, len + 1);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		return -errno;
	}
	if (connect(fd, (const struct sockaddr *)&address, sizeof address) != 0 ||
		!receive_all(fd, theirs, sizeof theirs) || !send_all(fd, &word, sizeof word)) {
		error = errno;
	} else if (memcmp(theirs, greeting, sizeof theirs) != 0) {
		error = EPROTO;
	}
	if (error != 0) {
		(void)close(fd);
	}
	return error != 0 ? -error : fd;
}
