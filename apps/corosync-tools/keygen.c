/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-keygen: writes a new key for the cluster. It needs no daemon.
 */
#include "apps/authkey.h"
#include "apps/corosync-tools/cli.h"
#include "controlplane/storage/staged_file.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME "corosync-keygen: "

/** Corosync's exit statuses for the steps of writing the file. */
enum { CANNOT_CREATE = 2, CANNOT_WRITE = 4, CANNOT_CLOSE = 5 };

static const char usage[] =
	"usage: corosync-keygen [-k FILE] [-s BYTES] [-r FILE]\n"
	"Writes a new key for the cluster, replacing the old one.\n"
	"\n"
	"  -k, --key-file FILE     where to write it (default " CN_AUTHKEY_FILE ")\n"
	"  -s, --size BYTES        its length, 128 to 4096 (default 256)\n"
	"  -r, --random-file FILE  read it from this file instead of OpenSSL's generator\n"
	"  -l, --less-secure       has no effect\n"
	"  -h, --help              print this text\n";

struct options {
	const char *key_file;
	const char *random_file; /**< NULL: libcrypto */
	uint32_t len;
};

static int read_key(const char *path, size_t len, uint8_t *ret)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int status = EXIT_SUCCESS;

	if (fd < 0) {
		return cn_cli_fail(NAME "Failed to open random source: %s", strerror(errno));
	}
	for (size_t done = 0; done < len;) {
		ssize_t n = read(fd, ret + done, len - done);
		if (n <= 0) {
			status = cn_cli_fail(NAME "%s gave %zu of %zu bytes: %s", path, done, len,
				n == 0 ? "End of file" : strerror(errno));
			break;
		}
		done += (size_t)n;
	}
	close(fd);
	return status;
}

static int gather_key(const struct options *o, uint8_t *ret)
{
	printf("Gathering %u bits for key from %s.\n", o->len * 8,
		o->random_file != NULL ? o->random_file : "OpenSSL");
	if (o->random_file != NULL) {
		return read_key(o->random_file, o->len, ret);
	}
	if (cn_authkey_generate(o->len, ret) != 0) {
		return cn_cli_fail(NAME "OpenSSL has no random numbers; try -r /dev/urandom");
	}
	return EXIT_SUCCESS;
}

static int write_key(const struct options *o, const uint8_t *key)
{
	struct cn_staged_file file;
	int status = CANNOT_CREATE;
	int rc = cn_staged_file_open(&file, o->key_file, CN_AUTHKEY_MODE);

	if (rc == 0) {
		printf("Writing corosync key to %s.\n", o->key_file);
		status = CANNOT_WRITE;
		rc = cn_staged_file_write(&file, key, o->len);
	}
	if (rc == 0) {
		status = CANNOT_CLOSE;
		rc = cn_staged_file_commit(&file, true);
	}
	cn_staged_file_close(&file);
	if (rc == 0) {
		return EXIT_SUCCESS;
	}
	cn_cli_fail(NAME "Could not %s %s: %s", status == CANNOT_CREATE ? "create" : "write",
		o->key_file, cn_staged_file_error(rc));
	return status;
}

static int run(const struct options *o)
{
	uint8_t key[CN_AUTHKEY_LEN_MAX];
	int status;

	puts("Corosync Cluster Engine Authentication key generator.");
	status = gather_key(o, key);
	if (status == EXIT_SUCCESS) {
		status = write_key(o, key);
	}
	explicit_bzero(key, sizeof key);
	return status;
}

int main(int argc, char **argv)
{
	static const struct option longs[] = {{"key-file", required_argument, NULL, 'k'},
		{"size", required_argument, NULL, 's'},
		{"random-file", required_argument, NULL, 'r'},
		{"less-secure", no_argument, NULL, 'l'}, {"help", no_argument, NULL, 'h'}, {0}};
	struct options o = {.key_file = CN_AUTHKEY_FILE, .len = CN_AUTHKEY_LEN};
	int opt;

	while ((opt = getopt_long(argc, argv, "k:s:r:lh", longs, NULL)) != -1) {
		switch (opt) {
		case 'k':
			o.key_file = optarg;
			break;
		case 's':
			if (!cn_cli_number(
				    optarg, CN_AUTHKEY_LEN_MIN, CN_AUTHKEY_LEN_MAX, &o.len)) {
				return cn_cli_fail(NAME
					"Unsupported key size (supported <%d,%d>)\n",
					CN_AUTHKEY_LEN_MIN, CN_AUTHKEY_LEN_MAX);
			}
			break;
		case 'r':
			o.random_file = optarg;
			break;
		case 'l':
			break;
		case 'h':
			fputs(usage, stdout);
			return cn_cli_finish(EXIT_SUCCESS);
		default:
			puts("Error parsing command line options.");
			return EXIT_FAILURE;
		}
	}
	return cn_cli_finish(run(&o));
}
