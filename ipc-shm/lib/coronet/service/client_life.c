/* SPDX-License-Identifier: BSD-3-Clause */
/* Makes a client from its settings, and ends it. */
#include "ipc-shm/lib/coronet/group_handle.h"
#include "ipc-shm/lib/coronet/service/client_connection.h"
#include "ipc-shm/lib/coronet/settings_size.h"
#include "ipc-shm/replication/service/times.h"
#include "rings/base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define DEFAULT_SESSION_TIMEOUT_MS 10000u
#define DEFAULT_FAILOVER_MS        500u
#define DEFAULT_CONNECT_TIMEOUT_MS 5000u

/* Settings. */

/** @return what is wrong with the settings, or NULL */
static const char *fault_of(const struct coronet_client_config *c)
{
	if (c->addresses == NULL) {
		return "`addresses` is empty.";
	}
	if ((c->cert_file != NULL) != (c->private_key_file != NULL) ||
		(c->cert_file != NULL) != (c->ca_file != NULL)) {
		return "`cert_file`, `private_key_file` and `ca_file` go together. `key_file` is "
		       "for a pre-shared key.";
	}
	if ((c->key_file != NULL) + (c->cert_file != NULL) + c->cleartext != 1) {
		return "Set either `key_file` or `cleartext`, or else `cert_file`.";
	}
	if (c->name != NULL ? c->read_only || strlen(c->name) - 1 >= CORONET_SESSION_NAME_MAX
			    : c->resume) {
		return "A `name` has 1 to 64 bytes. `resume` needs one, and `read_only` takes "
		       "none.";
	}
	if (c->group != NULL && strlen(c->group) - 1 >= CORONET_NAME_MAX) {
		return "A `group` has 1 to 128 bytes.";
	}
	return !cn_session_timeout_is_valid(c->session_timeout_ms)
		       ? "`session_timeout_ms` must be 100 to 86400000."
		       : NULL;
}

/** Copies the settings, with their defaults. @return as fault_of() */
static const char *read_config(
	const struct coronet_client_config *config, struct coronet_client_config *ret)
{
	if (config == NULL || config->size != sizeof *config) {
		return CN_SETTINGS_SIZE_FAULT;
	}
	*ret = *config;
	ret->session_timeout_ms =
		ret->session_timeout_ms != 0 ? ret->session_timeout_ms : DEFAULT_SESSION_TIMEOUT_MS;
	ret->failover_ms = ret->failover_ms != 0 ? ret->failover_ms : DEFAULT_FAILOVER_MS;
	ret->connect_timeout_ms =
		ret->connect_timeout_ms != 0 ? ret->connect_timeout_ms : DEFAULT_CONNECT_TIMEOUT_MS;
	return fault_of(ret);
}

static cs_error_t read_keys(struct coronet_client *c, const char *path)
{
	if (!cn_watched_files_open(&path, 1, &c->key_file)) {
		return CS_ERR_NO_MEMORY;
	}
	return cn_service_keys_read(
		       path, CN_KEY_FIRST_READING, &c->keys.full, c->why, sizeof c->why)
		       ? CS_OK
		       : CS_ERR_ACCESS;
}

static cs_error_t read_certificates(
	struct coronet_client *c, const struct coronet_client_config *config)
{
	const cs_error_t err = cn_certificates_open(config->cert_file, config->private_key_file,
		config->ca_file, false, &c->keys.certificates);

	(void)snprintf(c->why, sizeof c->why, "%s", c->keys.certificates.files.fault);
	return err;
}

/* Connecting. */

static cs_error_t prepare(struct coronet_client *c, const struct coronet_client_config *config)
{
	cs_error_t err =
		cn_address_list_open(&c->addresses, config->addresses, c->why, sizeof c->why);
	uint64_t random;

	err = err == CS_OK && config->key_file != NULL ? read_keys(c, config->key_file) : err;
	err = err == CS_OK && config->cert_file != NULL ? read_certificates(c, config) : err;
	if (err != CS_OK) {
		return err;
	}
	if (getentropy(&random, sizeof random) != 0) {
		(void)snprintf(c->why, sizeof c->why, "The kernel gives no random numbers: %m.");
		return CS_ERR_NO_RESOURCES;
	}
	cn_service_client_init(&c->protocol, config, c->addresses.n_targets, random | 1);
	if (config->group != NULL) {
		memcpy(c->protocol.group_name, config->group, strlen(config->group));
	}
	c->connect_timeout = CN_MS(config->connect_timeout_ms);
	c->names_due =
		cn_clock_now() + CN_CLIENT_NAME_WAIT(c->protocol.failover, c->connect_timeout);
	c->lost = c->addresses.targets[0];
	return CS_OK;
}

static cs_error_t await_replica(struct coronet_client *c)
{
	struct cn_service_client *p = &c->protocol;
	const cn_ns deadline = cn_clock_now() + c->connect_timeout;

	while (p->n_connections == 0 && p->error == CS_OK && cn_clock_now() < deadline &&
		!cn_address_list_is_unresolved(&c->addresses, true)) {
		(void)cn_client_connection_run(c, deadline, &(struct coronet_client_event){0}, 1);
	}
	if (cn_address_list_is_unresolved(&c->addresses, false)) {
		cn_address_list_explain(&c->addresses, c->why, sizeof c->why);
		return CS_ERR_NAME_NOT_FOUND;
	}
	(void)coronet_client_explain(c);
	if (p->n_connections != 0 || p->error != CS_OK) {
		return p->error;
	}
	/* Those that have answered have all refused the client's key, certificate or version. */
	return p->refusal != CS_OK && p->refusal != CS_ERR_FAILED_OPERATION ? p->refusal
									    : CS_ERR_TIMEOUT;
}

static void destroy(struct coronet_client *c)
{
	cn_client_connection_close(c);
	cn_alarm_close(&c->alarm);
	cn_address_list_close(&c->addresses);
	cn_service_client_fini(&c->protocol);
	cn_buffer_free(&c->writes);
	cn_certificates_close(&c->keys.certificates);
	explicit_bzero(&c->keys, sizeof c->keys);
	cn_watched_files_close(&c->key_file);
	free(c);
}

CN_PUBLIC cs_error_t coronet_connect(const struct coronet_client_config *config,
	coronet_client_t *client, char *why, size_t why_len)
{
	struct coronet_client_config own = {0};
	const char *fault = client != NULL ? read_config(config, &own) : "`client` is NULL.";
	struct coronet_client *c = fault == NULL ? calloc(1, sizeof *c) : NULL;
	cs_error_t err = fault != NULL ? CS_ERR_INVALID_PARAM : CS_ERR_NO_MEMORY;

	if (c != NULL) {
		c->tls = (struct cn_tls){.fd = -1, .error = CS_OK};
		c->alarm = CN_ALARM_CLOSED;
		err = prepare(c, &own);
		err = err == CS_OK ? await_replica(c) : err;
		fault = err != CS_OK ? c->why : "";
		*client = err == CS_OK ? c : NULL;
	}
	if (why != NULL) {
		(void)snprintf(why, why_len, "%s",
			err == CS_ERR_NO_MEMORY ? "There is no memory." : fault);
	}
	if (c != NULL && err != CS_OK) {
		destroy(c);
	}
	return err;
}

/* Disconnecting. */

static cs_error_t end_session(struct coronet_client *c)
{
	struct cn_service_client *p = &c->protocol;
	const cn_ns deadline = cn_clock_now() + c->connect_timeout;
	struct coronet_client_event events[64];
	cs_error_t err = p->error;
	size_t n;

	cn_service_client_close(p);
	while (err == CS_OK && p->phase != CN_PHASE_ENDED) {
		err = cn_clock_now() < deadline
			      ? coronet_client_poll(c, 10, events, CN_ARRAY_LEN(events), &n)
			      : CS_ERR_TIMEOUT;
	}
	return err != CS_OK ? err : p->error;
}

CN_PUBLIC cs_error_t coronet_client_shutdown(coronet_client_t client, bool keep_session)
{
	struct cn_service_client *p = client != NULL ? &client->protocol : NULL;
	cs_error_t err;

	if (p == NULL || p->error == CS_ERR_BAD_HANDLE) {
		return p == NULL ? CS_ERR_INVALID_PARAM : CS_OK;
	}
	err = p->error;
	if (p->session != 0 && !keep_session) {
		err = end_session(client);
	} else if (p->phase == CN_PHASE_READY) {
		cn_service_client_release(p, true);
		cn_tls_send(&client->tls, &p->output);
	}
	cn_client_connection_close(client);
	client->lost = client->target;
	p->why = p->error != CS_OK ? p->why : "the client is shut down";
	p->phase = CN_PHASE_ENDED;
	p->error = CS_ERR_BAD_HANDLE;
	return err;
}

CN_PUBLIC cs_error_t coronet_disconnect(coronet_client_t client, bool keep_session)
{
	const cs_error_t err = coronet_client_shutdown(client, keep_session);

	if (client != NULL) {
		destroy(client);
	}
	return err;
}
