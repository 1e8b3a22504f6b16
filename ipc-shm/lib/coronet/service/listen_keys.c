/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a replica's keys, certificates and access file; see listen_keys.h. */
#include "ipc-shm/lib/coronet/service/listen_keys.h"

#include "ipc-shm/replication/service/times.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static bool is_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static cs_error_t read_both(
	struct cn_listen_keys *k, enum cn_key_reading reading, struct cn_tls_keys *ret)
{
	if (!cn_service_keys_read(k->path, reading, &ret->full, k->fault, sizeof k->fault) ||
		(k->read_path != NULL && !cn_service_keys_read(k->read_path, reading,
						 &ret->read_only, k->fault, sizeof k->fault))) {
		return CS_ERR_ACCESS;
	}
	for (unsigned i = 0; i < ret->full.n; i++) {
		if (cn_service_keys_find(&ret->read_only, ret->full.at[i].identity) != NULL) {
			(void)snprintf(k->fault, sizeof k->fault,
				"`key_file` and `read_key_file` hold the same key.");
			return CS_ERR_INVALID_PARAM;
		}
	}
	k->fault[0] = '\0';
	return CS_OK;
}

static cs_error_t read_files(struct cn_listen_keys *k, enum cn_key_reading reading)
{
	struct cn_tls_keys keys = {0};
	const cs_error_t err = read_both(k, reading, &keys);

	if (err == CS_OK) {
		k->keys.full = keys.full;
		k->keys.read_only = keys.read_only;
	}
	explicit_bzero(&keys, sizeof keys);
	return err;
}

static bool read_access(struct cn_listen_keys *k)
{
	struct cn_watched_files *w = &k->access_file;
	struct cn_file_text file;
	char why[192] = "can be changed by all users; run chmod o-w on it";
	bool ok = cn_watched_files_read(w, 0, "access file", &file);

	if (ok && ((file.mode & S_IWOTH) ||
			  !cn_access_parse(file.text, file.len, &k->access, why, sizeof why))) {
		ok = cn_watched_files_blame(w, 0, "access file", why);
	}
	if (ok) {
		w->fault[0] = '\0';
	}
	cn_file_text_free(&file);
	return ok;
}

static cs_error_t open_certificates(
	const struct coronet_replica_config *config, struct cn_listen_keys *k)
{
	struct cn_certificates *c = &k->keys.certificates;
	cs_error_t err = cn_certificates_open(
		config->cert_file, config->private_key_file, config->ca_file, true, c);

	if (err == CS_OK && !cn_watched_files_open(&config->access_file, 1, &k->access_file)) {
		err = CS_ERR_NO_MEMORY;
	}
	err = err == CS_OK && !read_access(k) ? CS_ERR_ACCESS : err;
	(void)snprintf(k->fault, sizeof k->fault, "%s",
		c->files.fault[0] != '\0' ? c->files.fault : k->access_file.fault);
	return err;
}

cs_error_t cn_listen_keys_open(
	const struct coronet_replica_config *config, struct cn_listen_keys *ret)
{
	cs_error_t err;

	*ret = (struct cn_listen_keys){0};
	if (!cn_path_make_absolute(config->key_file, &ret->path) ||
		!cn_path_make_absolute(config->read_key_file, &ret->read_path)) {
		(void)snprintf(ret->fault, sizeof ret->fault, "There is no memory.");
		return CS_ERR_NO_MEMORY;
	}
	if (ret->path == NULL && config->cert_file == NULL) {
		return CS_OK;
	}
	ret->is_forbidden = !cn_tls_is_allowed(ret->prohibition, sizeof ret->prohibition);
	err = config->cert_file != NULL ? open_certificates(config, ret) : CS_OK;
	if (err != CS_OK || ret->path == NULL) {
		return err;
	}
	ret->follows_files =
		is_file(ret->path) && (ret->read_path == NULL || is_file(ret->read_path));
	return read_files(ret, CN_KEY_FIRST_READING);
}

static void refresh_certificates(struct cn_listen_keys *k, cn_ns now)
{
	struct cn_certificates *c = &k->keys.certificates;

	if (cn_watched_files_due(&c->files, now)) {
		cn_certificates_reload(c);
	}
	k->certificates_fail = !cn_certificates_check(c);
	if (c->files.fault[0] != '\0') {
		(void)snprintf(k->certificate_fault, sizeof k->certificate_fault,
			"The earlier certificates stay in use%s. %s",
			k->certificates_fail ? ", and are not valid now" : "", c->files.fault);
	} else {
		cn_certificates_explain_failure(
			c, k->certificate_fault, sizeof k->certificate_fault);
	}
	cn_certificates_explain_expiry(c, k->expiry, sizeof k->expiry);
}

bool cn_listen_keys_refresh(struct cn_listen_keys *k, cn_ns now)
{
	if (k->follows_files && now >= k->read_at) {
		k->read_at = now + CN_SERVER_KEYS_INTERVAL;
		(void)read_files(k, CN_KEY_LATER_READING); /* `fault` tells */
	}
	if (k->keys.certificates.context == NULL || now < k->check_at) {
		return false;
	}
	k->check_at = now + CN_SERVER_FILES_INTERVAL;
	refresh_certificates(k, now);
	return cn_watched_files_due(&k->access_file, now) && read_access(k);
}

void cn_listen_keys_close(struct cn_listen_keys *k)
{
	free(k->path);
	free(k->read_path);
	cn_certificates_close(&k->keys.certificates);
	cn_watched_files_close(&k->access_file);
	cn_access_free(&k->access);
	explicit_bzero(k, sizeof *k);
}
