/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * `coronet doctor --speed`: what would make the running daemon faster. `coronet-bench suite` reads
 * its JSON. The other form of `coronet doctor` needs no daemon, and is in cmd_doctor.c.
 */
#include "apps/coronet/args.h"
#include "apps/coronet/cmd.h"
#include "apps/coronet/diagnose/diagnose_file.h"
#include "apps/coronet/doctor/doctor_speed.h"
#include "apps/coronet/stats/pages.h"
#include "apps/coronet/status/json.h"
#include "controlplane/config/apply/conf_apply.h"
#include "rings/arena/hugepages.h"

#include <string.h>
#include <unistd.h>

static void print_text(const struct cn_doctor_advice *advice, uint32_t n)
{
	struct cn_doctor x = {.out = stdout};

	for (const struct cn_doctor_advice *a = advice; a < advice + n; a++) {
		cn_doctor_note(&x, true, "%s: %s. Setting: %s. Price: %s", a->kind, a->seen,
			a->setting, a->price);
	}
	if (n == 0) {
		cn_doctor_say(&x, true, "speed: nothing to advise");
	}
}

static void print_json(const struct cn_doctor_advice *advice, uint32_t n)
{
	json_t *array = json_array();

	for (const struct cn_doctor_advice *a = advice; a < advice + n; a++) {
		json_t *entry = json_object();

		cn_json_set_string(entry, "kind", a->kind);
		cn_json_set_string(entry, "seen", a->seen);
		cn_json_set_string(entry, "setting", a->setting);
		cn_json_set_string(entry, "price", a->price);
		json_array_append_new(array, entry);
	}
	cn_json_print(json_pack("{s:o}", "advice", array), stdout);
}

static void advise(const struct cn_conf *c, const struct cn_status *s, bool as_json)
{
	const char *memory = cn_status_str(s, s->memory);
	const struct cn_doctor_speed_host host = {.root = "",
		.n_cpus = (uint32_t)sysconf(_SC_NPROCESSORS_ONLN),
		.has_normal_pages = strstr(memory, cn_hugepages_name(CN_HUGEPAGES_PLAIN)) != NULL,
		.mtus = cn_doctor_frames_mtus(c)};
	struct cn_doctor_advice advice[CN_DOCTOR_ADVICE_KINDS];

	(as_json ? print_json : print_text)(advice, cn_doctor_speed(c, &host, advice));
}

static int run(bool as_json)
{
	static struct cn_status status; /* too large for the stack */
	struct cn_conf_loaded l = {0};
	char errbuf[256];
	const char *path;
	int err;

	if (cn_pages_fetch_status(&status, errbuf, sizeof errbuf) != 0) {
		(void)fprintf(stderr, "coronet doctor: %s\n", errbuf);
		return CN_CMD_FAILED;
	}
	path = cn_status_str(&status, status.file.path);
	cn_diagnose_file_compare(&status);
	if (status.file.has_changed != 0) {
		(void)fprintf(stderr,
			"coronet doctor: %s has changed since the daemon read it; restart the "
			"daemon\n",
			path);
		return CN_CMD_FAILED;
	}
	err = cn_conf_env_system(&l.env, &l.diags);
	l.env.nodeid = status.node_id;
	if (err == 0) {
		err = cn_conf_load(path, &l.env, &l.diags, &l.tree, &l.conf);
	}
	if (err == 0) {
		advise(&l.conf, &status, as_json);
	} else {
		cn_cmd_doctor_say_why(&l.diags, err);
	}
	cn_conf_loaded_fini(&l);
	return err == 0 ? CN_CMD_OK : CN_CMD_FAILED;
}

int cn_cmd_doctor_speed(int argc, char **argv)
{
	static const struct option options[] = {
		{"speed", no_argument, NULL, 's'}, {"json", no_argument, NULL, 'j'}, {0}};
	bool wants_speed = false;
	bool as_json = false;
	int option;

	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
		wants_speed |= strcmp(argv[i], "--speed") == 0;
	}
	if (!wants_speed) {
		return cn_cmd_doctor(argc, argv);
	}
	while ((option = cn_args_option(argc, argv, "", options)) == 's' || option == 'j') {
		as_json |= option == 'j';
	}
	return option == -1 && cn_args_end_at(argc, argv, optind) ? run(as_json) : CN_CMD_USAGE;
}
