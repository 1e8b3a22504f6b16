/* SPDX-License-Identifier: BSD-3-Clause */
/* Compares the configuration file with what is in effect; see diagnose_file.h. */
#include "apps/coronet/diagnose/diagnose_file.h"

#include "controlplane/config/conf_digest.h"
#include "controlplane/config/parse/conf_parse.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

void cn_diagnose_file_compare(struct cn_status *s)
{
	const char *path = cn_status_str(s, s->file.path);
	struct cn_conf_diags d = {0};
	struct cn_conf_tree t = {0};
	struct stat st;
	int rc;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || access(path, R_OK) != 0) {
		return;
	}
	rc = cn_conf_parse_file(&t, &d, path);
	s->file.has_changed = rc == 0 ? cn_conf_digest_file(&t) != s->file.digest : rc == -EINVAL;
	cn_conf_tree_fini(&t);
	cn_conf_diag_fini(&d);
}

void cn_diagnose_file(const struct cn_status *s, struct cn_findings *f)
{
	const char *path = cn_status_str(s, s->file.path);
	const char *refusal = cn_status_str(s, s->file.refusal);

	if (s->file.has_changed == 0) {
		return;
	}
	if (*refusal != '\0') {
		cn_findings_add(f, "config",
			"The file %s is not in effect. The last reload was refused: %s. Correct "
			"that, and run corosync-cfgtool -R.",
			path, refusal);
	} else {
		cn_findings_add(f, "config",
			"The file %s is not in effect: it has changed since the daemon read it. "
			"Run "
			"corosync-cfgtool -R, or undo the change.",
			path);
	}
}
