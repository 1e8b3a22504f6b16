/* SPDX-License-Identifier: BSD-3-Clause */
/* The finding about the watchers' probes; see diagnose_watchers.h. */
#include "apps/coronet/diagnose/diagnose_watchers.h"

void cn_diagnose_watchers(const struct cn_status *s, struct cn_findings *f)
{
	if (s->unwatched.n != 0) {
		cn_findings_add(f, "unwatched",
			"The probes of coronet-watch on %s do not arrive, so a crash there would "
			"cost the whole timeout. Check that it runs, and that firewalls pass UDP "
			"from any source port to the ring's port, at the watch address if this "
			"node has one.",
			cn_status_text_nodes(&s->unwatched).text);
	}
}
