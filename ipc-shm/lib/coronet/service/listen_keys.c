/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads a replica's keys, certificates and access file; see listen_keys.h. */
#include "ipc-shm/lib/coronet/service/listen_keys.h"

#include "ipc-shm/replication/service/times.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { FULL_KEYS, READ_KEYS };

static bool share_a_key(const struct cn_service_keys *a, const struct cn_service_keys *b)
{
	for (unsigned i = 0; i < a->n && a->standing == CN_KEYS_VALID; i++) {
		if (cn_service_keys_find(b, a->at[i].identity) != NULL) {
			return true;
		}
	}
	return false;
}

/** Each file counts by itself, so that a bad one does not keep a key of the other in use. */
static cs_error_t read_keys(struct cn_listen_keys *k, enum cn_key_reading reading)
{
	struct cn_watched_files *w = &k->key_files;
	struct cn_service_keys keys[] = {
		[FULL_KEYS] = k->keys.full, [READ_KEYS] = k->keys.read_only};
	cs_error_t err = CS_OK;
	char why[sizeof w->fault];

	w->fault[0] = '\0';
	for (unsigned i = 0; i < CN_ARRAY_LEN(keys) && w->paths[i] != NULL; i++) {
		if (!cn_service_keys_read(w->paths[i], reading, &keys[i], why, sizeof why) &&
			err == CS_OK) {
			memcpy(w->fault, why, sizeof why);
			err = CS_ERR_ACCESS;
		}
	}
	if (share_a_key(&keys[FULL_KEYS], &keys[READ_KEYS])) {
		(void)snprintf(w->fault, sizeof w->fault,
			"`key_file` and `read_key_file` hold the same key.");
		err = CS_ERR_INVALID_PARAM;
	} else {
		k->keys.full = keys[FULL_KEYS];
		k->keys.read_only = keys[READ_KEYS];
	}
	explicit_bzero(keys, sizeof keys);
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

static cs_error_t open_keys(const struct coronet_replica_config *config, struct cn_listen_keys *k)
{
	const char *paths[] = {[FULL_KEYS] = config->key_file, [READ_KEYS] = config->read_key_file};
	const cs_error_t err =
		cn_watched_files_open(paths, paths[READ_KEYS] != NULL ? 2 : 1, &k->key_files)
			? read_keys(k, CN_KEY_FIRST_READING)
			: CS_ERR_NO_MEMORY;

	(void)snprintf(k->fault, sizeof k->fault, "%s", k->key_files.fault);
	return err;
}

cs_error_t cn_listen_keys_open(
	const struct coronet_replica_config *config, struct cn_listen_keys *ret)
{
	cs_error_t err;

	*ret = (struct cn_listen_keys){0};
	if (config->key_file == NULL && config->cert_file == NULL) {
		return CS_OK;
	}
	ret->is_forbidden = !cn_tls_is_allowed(ret->prohibition, sizeof ret->prohibition);
	err = config->cert_file != NULL ? open_certificates(config, ret) : CS_OK;
	return err == CS_OK && config->key_file != NULL ? open_keys(config, ret) : err;
}

/** Writes a file's fault, behind what it means for the clients, into ret[cap]. */
static void explain(const struct cn_watched_files *w, const char *effect, char *ret, size_t cap)
{
	(void)snprintf(ret, cap, "%s%s", w->fault[0] != '\0' ? effect : "", w->fault);
}

/** @return whether the files were read */
static bool refresh_keys(struct cn_listen_keys *k, cn_ns now)
{
	if (!cn_watched_files_due(&k->key_files, now)) {
		return false;
	}
	(void)read_keys(k, CN_KEY_REVOKING_READING); /* `fault` tells */
	explain(&k->key_files,
		k->keys.full.standing != CN_KEYS_VALID ||
				k->keys.read_only.standing != CN_KEYS_VALID
			? "A key file admits nobody. "
			: "The earlier keys stay in use. ",
		k->key_fault, sizeof k->key_fault);
	return true;
}

/** @return whether the rules are new */
static bool refresh_access(struct cn_listen_keys *k, cn_ns now)
{
	const bool is_new = cn_watched_files_due(&k->access_file, now) && read_access(k);

	explain(&k->access_file,
		k->access.is_suspended ? "No new connection is admitted. "
				       : "The earlier rules stay in use. ",
		k->access_fault, sizeof k->access_fault);
	return is_new;
}

/** @return whether the files were read */
static bool refresh_certificates(struct cn_listen_keys *k, cn_ns now)
{
	struct cn_certificates *c = &k->keys.certificates;
	const bool is_due = cn_watched_files_due(&c->files, now);

	if (is_due) {
		cn_certificates_reload(c);
	}
	k->certificates_fail = !cn_certificates_check(c);
	if (c->is_suspended) {
		explain(&c->files, "No new connection is admitted. ", k->certificate_fault,
			sizeof k->certificate_fault);
	} else if (c->files.fault[0] != '\0') {
		(void)snprintf(k->certificate_fault, sizeof k->certificate_fault,
			"The earlier certificates stay in use%s. %s",
			k->certificates_fail ? ", and are not valid now" : "", c->files.fault);
	} else {
		cn_certificates_explain_failure(
			c, k->certificate_fault, sizeof k->certificate_fault);
	}
	cn_certificates_explain_expiry(c, k->expiry, sizeof k->expiry);
	return is_due;
}

unsigned cn_listen_keys_refresh(struct cn_listen_keys *k, cn_ns now)
{
	unsigned changes;

	if (now < k->check_at) {
		return 0;
	}
	k->check_at = now + CN_SERVER_FILES_INTERVAL;
	changes = refresh_keys(k, now) ? CN_LISTEN_NEW_TRUST : 0;
	if (k->keys.certificates.context != NULL) {
		changes |= refresh_certificates(k, now) ? CN_LISTEN_NEW_TRUST : 0;
		changes |= refresh_access(k, now) ? CN_LISTEN_NEW_ACCESS : 0;
	}
	return changes;
}

void cn_listen_keys_close(struct cn_listen_keys *k)
{
	cn_watched_files_close(&k->key_files);
	cn_certificates_close(&k->keys.certificates);
	cn_watched_files_close(&k->access_file);
	cn_access_free(&k->access);
	explicit_bzero(k, sizeof *k);
}
