/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The access files of sim_service. In a third of the runs the clients have the identities "a" to
 * "d". The rights of "b" and "d" come and go, and each change reaches each replica in its own time.
 */
#include "ipc-shm/lib/coronet/service/access_file.h"
#include "tests/sim/durable/service.h"

static struct cn_access rules[2]; /**< with those two names; with "b" gone and "d" a reader */
static bool has_changed, is_final;
static bool lacks_names[SLOTS_MAX];

bool access_is_on(void)
{
	return run.sim->opt.seed % 3 == 2;
}

bool access_may_refuse(char identity)
{
	return has_changed && (identity == 'b' || identity == 'd');
}

void access_start(struct slot *s)
{
	if (access_is_on()) {
		cn_durable_want_identities(s->d);
		cn_server_set_access(ports[s->idx].server, &rules[lacks_names[s->idx]]);
	}
}

static void replace_file(uint32_t idx, bool lacks)
{
	has_changed |= lacks;
	lacks_names[idx] = lacks;
	if (ports[idx].server != NULL) {
		cn_server_set_access(ports[idx].server, &rules[lacks]);
		process_wake(&run.slots[idx], run.sim->now + 1);
	}
}

static void turn(void *env, uint64_t removes)
{
	if (!run.sim->closing && !is_final) {
		removes =
			!is_healed() && (chance(CN_PPM / (removes ? 4 : 16)) ? !removes : removes);
		replace_file((uint32_t)below(run.n_slots), removes != 0);
		cn_sim_at(
			run.sim, run.sim->now + 1 + below(run.sim->opt.token), turn, env, removes);
	}
}

void access_begin(void)
{
	static const char *const texts[] = {
		"read a\nwrite b\nwrite c\nwrite d", "read a\nwrite c\nread d"};

	has_changed = is_final = false;
	memset(lacks_names, 0, sizeof lacks_names);
	for (size_t i = 0; i < CN_ARRAY_LEN(rules) && access_is_on(); i++) {
		cn_assert(cn_access_parse(texts[i], strlen(texts[i]), &rules[i], NULL, 0));
	}
	if (access_is_on()) {
		cn_sim_at(run.sim, run.sim->now + 1, turn, NULL, 0);
	}
}

void access_check_write(struct slot *s, const struct coronet_write *w)
{
	const struct request *r = w->data;
	char who[CORONET_IDENTITY_MAX];

	EXPECT(cn_sessions_identity(cn_durable_sessions(s->d), w->session, who) == CS_OK &&
			(w->kind != CORONET_WRITE_REQUEST || who[0] == r->identity),
		"V8", "index %lu is applied for the identity \"%s\"", w->index, who);
	EXPECT(w->cause != CORONET_SESSION_REVOKED || access_may_refuse(who[0]), "V8",
		"session %lu of \"%s\" is revoked", w->session, who);
}

void access_remove_names(void)
{
	is_final = true;
	for (uint32_t i = 0; i < run.n_slots && access_is_on(); i++) {
		replace_file(i, true);
	}
}

bool access_is_enforced(void)
{
	for (const struct slot *s = run.slots; s < run.slots + run.n_slots; s++) {
		const struct cn_sessions *all = s->d != NULL ? cn_durable_sessions(s->d) : NULL;

		for (size_t i = 0; all != NULL && i < cn_sessions_count(all); i++) {
			if (access_may_refuse(cn_sessions_at(all, i)->identity.name[0])) {
				return false;
			}
		}
	}
	return true;
}

void access_close(void)
{
	cn_access_free(&rules[0]);
	cn_access_free(&rules[1]);
}
