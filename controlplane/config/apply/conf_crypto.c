/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks the settings of encryption, and reads the key.
 */
#include "controlplane/config/apply/conf_crypto.h"

#include "controlplane/config/apply/conf_cleartext.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/descriptor.h"
#include "rings/base/pipe_read.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REMEDY "copy the cluster's key there, or make one for all nodes with corosync-keygen"

static const char *const ciphers[] = {[CN_CIPHER_NONE] = "none",
	[CN_CIPHER_AES128] = "aes128",
	[CN_CIPHER_AES192] = "aes192",
	[CN_CIPHER_AES256] = "aes256"};

static const char *const hashes[] = {[CN_HASH_NONE] = "none",
	[CN_HASH_MD5] = "md5",
	[CN_HASH_SHA1] = "sha1",
	[CN_HASH_SHA256] = "sha256",
	[CN_HASH_SHA384] = "sha384",
	[CN_HASH_SHA512] = "sha512"};

int cn_conf_crypto_apply(struct cn_conf_job *j)
{
	struct cn_conf_totem *t = &j->c->totem;
	int err = 0;

	if (t->secauth && !cn_conf_job_written(j, "totem.crypto_cipher")) {
		err = cn_conf_string(&t->crypto_cipher, "aes256");
	}
	if (err == 0 && t->secauth && !cn_conf_job_written(j, "totem.crypto_hash")) {
		err = cn_conf_string(&t->crypto_hash, "sha256");
	}
	if (err != 0) {
		return err;
	}
	bool cipher = strcmp(t->crypto_cipher, "none") != 0;
	bool hash = strcmp(t->crypto_hash, "none") != 0;
	const char *key = cn_conf_job_written(j, "totem.crypto_cipher") ? "totem.crypto_cipher"
			  : cn_conf_job_written(j, "totem.crypto_hash") ? "totem.crypto_hash"
									: "totem.secauth";
	if (cipher && !hash) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, "totem.crypto_cipher",
			"crypto_cipher is \"%s\" without a crypto_hash: write `crypto_hash: "
			"sha256`",
			t->crypto_cipher);
	} else if ((cipher || hash) && !cn_conf_is_knet(j->c) && t->transport != CN_CONF_RDMA) {
		cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, key,
			"encryption is on (crypto_cipher \"%s\", crypto_hash \"%s\"): with udp, "
			"udpu and their forms of dpdk only none is allowed; write %sand restart "
			"all "
			"nodes",
			t->crypto_cipher, t->crypto_hash, cn_conf_cleartext_transport_remedy(j->c));
	} else {
		cn_conf_cleartext_check(j);
	}
	return 0;
}

static unsigned index_of(const char *const *names, size_t n, const char *name)
{
	for (unsigned i = 0; i < n; i++) {
		if (strcmp(names[i], name) == 0) {
			return i;
		}
	}
	cn_never("the schema allows no other word");
}

/* The rest of a longer file is ignored, as in Corosync. */
static int read_bytes(int fd, bool may_wait, struct cn_conf_key *key)
{
	struct stat st;
	size_t len = 0;
	int rc;

	if (fstat(fd, &st) != 0) {
		return -errno;
	}
	if (!S_ISREG(st.st_mode) && !(may_wait && S_ISFIFO(st.st_mode))) {
		return -EINVAL;
	}
	rc = cn_pipe_read(fd, key->bytes, sizeof(key->bytes), &len, CN_PIPE_WAIT_MS);
	key->len = (uint32_t)len;
	return rc;
}

/*
 * A pipe gives its key once, and its writer may never come. So only the start opens it, and a
 * reload takes the key that the start has read. A check that opened it would use the key up.
 */
static int load(
	const char *path, const struct cn_conf_key_reading *reading, struct cn_conf_key *key)
{
	const struct cn_conf_key *kept = reading->from_pipe;
	struct stat st;
	int fd;
	int rc;

	if (stat(path, &st) == 0 && S_ISFIFO(st.st_mode)) {
		key->pipe = st.st_ino;
	}
	if (key->pipe != 0 && !reading->is_start) {
		if (kept == NULL || kept->pipe != key->pipe) {
			return -ESPIPE;
		}
		key->len = kept->len;
		memcpy(key->bytes, kept->bytes, kept->len);
		cn_secret_scrub();
		return 0;
	}
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	rc = fd >= 0 ? read_bytes(fd, reading->is_start, key) : -errno;
	cn_descriptor_close(&fd);
	return rc;
}

static int from_file(const char *path, const struct cn_conf_key_reading *reading,
	struct cn_conf_key *key, char *errbuf, size_t errlen)
{
	const int rc = load(path, reading, key);

	if (key->pipe != 0 && (rc == -ESPIPE || rc == -ETIMEDOUT || rc == -EAGAIN)) {
		(void)snprintf(errbuf, errlen, "key file %s %s", path,
			rc == -ESPIPE   ? "is a new pipe, which only a start reads; name a regular "
					  "file, or restart the daemon"
			: rc == -EAGAIN ? "is a pipe whose writer has neither written nor closed "
					  "it for 30 s"
					: CN_PIPE_UNWRITTEN);
		return rc;
	}
	if (rc != 0) {
		(void)snprintf(errbuf, errlen, "key file %s: %s; %s", path,
			rc == -EINVAL ? "not a regular file" : strerrordesc_np(-rc),
			rc == -EACCES ? "let the daemon's user read it" : REMEDY);
		return rc;
	}
	if (key->len < CN_CRYPTO_KEY_MIN) {
		(void)snprintf(errbuf, errlen, "key file %s has %u bytes and needs at least %u; %s",
			path, key->len, CN_CRYPTO_KEY_MIN, REMEDY);
		return -EINVAL;
	}
	return 0;
}

/* The text's NUL is part of the key, as in Corosync. */
static int from_text(const char *text, struct cn_conf_key *key, char *errbuf, size_t errlen)
{
	key->len = (uint32_t)strlen(text) + 1;
	cn_assert(key->len <= sizeof(key->bytes)); /* a line of the file is shorter */
	memcpy(key->bytes, text, key->len);
	cn_secret_scrub();
	if (key->len < CN_CRYPTO_KEY_MIN) {
		(void)snprintf(errbuf, errlen, "totem.key has %u characters and needs at least %u",
			key->len - 1, CN_CRYPTO_KEY_MIN - 1);
		return -EINVAL;
	}
	return 0;
}

int cn_conf_key_read(const struct cn_conf *c, const struct cn_conf_tree *t,
	const struct cn_conf_key_reading *reading, char *errbuf, size_t errlen,
	struct cn_conf_key **ret)
{
	const struct cn_conf_item *text = cn_conf_tree_get(t, CN_CONF_SECRET_PATH);
	const char *path = c->totem.keyfile;
	struct cn_conf_key *key = cn_secret_alloc(sizeof(*key));
	int rc = 0;

	if (key == NULL) {
		(void)snprintf(errbuf, errlen, "there is no memory for the key");
		return -ENOMEM;
	}
	key->cipher = index_of(ciphers, CN_ARRAY_LEN(ciphers), c->totem.crypto_cipher);
	key->hash = index_of(hashes, CN_ARRAY_LEN(hashes), c->totem.crypto_hash);
	key->gcm = c->crypto_gcm;
	key->ipsec_mb = c->crypto_ipsec_mb;
	if (key->hash != CN_HASH_NONE) {
		rc = path == NULL && text != NULL ? from_text(text->secret, key, errbuf, errlen)
						  : from_file(path != NULL ? path : CN_CONF_KEYFILE,
							    reading, key, errbuf, errlen);
	}
	if (rc != 0) {
		cn_conf_key_free(key);
		return rc;
	}
	*ret = key;
	return 0;
}

void cn_conf_key_free(struct cn_conf_key *key)
{
	cn_secret_free(key, sizeof(*key));
}

/* Corosync after 3.1.10 encrypts unless the file says otherwise, so its files need not ask. */
static void warn_of_unused_key(const struct cn_conf_job *j)
{
	const char *path = j->c->totem.keyfile != NULL ? j->c->totem.keyfile : CN_CONF_KEYFILE;

	if (j->c->totem.transport == CN_CONF_KNET && !cn_conf_job_written(j, "totem.secauth") &&
		!cn_conf_job_written(j, "totem.crypto_cipher") &&
		(cn_conf_job_written(j, CN_CONF_SECRET_PATH) || access(path, F_OK) == 0)) {
		cn_conf_job_warn(j, "totem.crypto_cipher",
			"there is a key but no crypto_cipher, so traffic is not encrypted; "
			"Corosync after 3.1.10 would encrypt it. Set crypto_cipher: aes256 and "
			"crypto_hash: sha256, or crypto_cipher: none");
	}
}

int cn_conf_key_check(const struct cn_conf_job *j)
{
	static const char *const places[] = {
		"totem.keyfile", CN_CONF_SECRET_PATH, "totem.crypto_hash", "totem.secauth"};
	char why[CN_CONF_DIAG_TEXT];
	struct cn_conf_key *key = NULL;
	int rc = cn_conf_key_read(
		j->c, j->t, &(struct cn_conf_key_reading){0}, why, sizeof(why), &key);
	size_t i = 0;

	cn_conf_key_free(key);
	if (rc == -ENOMEM) {
		return rc;
	}
	warn_of_unused_key(j);
	if (j->c->crypto_gcm && strcmp(j->c->totem.crypto_cipher, "none") == 0) {
		cn_conf_job_warn(j, "coronet.crypto_gcm",
			"crypto_gcm has no effect without a cipher, so traffic is not encrypted. "
			"Set totem.crypto_cipher: aes256 and crypto_hash: sha256");
	}
	/* Another user's permissions say nothing about the daemon's. */
	if (rc == 0 || rc == -ESPIPE || (rc == -EACCES && !j->e->root && !j->e->is_daemon)) {
		return 0;
	}
	while (i + 1 < CN_ARRAY_LEN(places) && !cn_conf_job_written(j, places[i])) {
		i++;
	}
	cn_conf_job_error(j, CN_CONF_STAGE_TOTEM, places[i], "%s", why);
	return 0;
}
