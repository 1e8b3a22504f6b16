/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads the page of the cards' counters, and prints it; see xstats_output.h.
 */
#include "apps/coronet/stats/xstats_output.h"

#include "apps/coronet/serve/exposition.h"
#include "apps/coronet/status/json.h"
#include "dataplane/core/senders.h"
#include "dataplane/transport/xstats_page.h"

#include <inttypes.h>
#include <unistd.h>

/** Attempts to read a table, a millisecond apart: the writer may have been preempted. */
#define TRIES 200u

/** @return a device's counters, valid until the next call; NULL: there are none */
static const struct cn_xstats_table *read_table(
	const struct cn_pages *pages, uint32_t port, uint32_t device)
{
	static struct cn_xstats_table t;
	const struct {
		struct cn_senders_page first;
		struct cn_xstats_page xstats;
	} *page = cn_pages_find(pages, CN_STATUS_PAGE_COUNTERS, sizeof *page);

	if (page == NULL || page->xstats.magic != CN_XSTATS_MAGIC || port >= CN_DPDK_PORTS) {
		return NULL;
	}
	for (uint32_t tries = 1; !cn_xstats_page_read(&page->xstats.slot[port][device], &t);
		tries++) {
		if (tries == TRIES) {
			return NULL;
		}
		(void)usleep(1000);
	}
	t.device[CN_XSTATS_NAME - 1] = '\0';
	t.n = CN_MIN(t.n, CN_XSTATS_MAX);
	for (uint32_t i = 0; i < t.n; i++) {
		t.stat[i].name[CN_XSTATS_NAME - 1] = '\0';
	}
	return t.device[0] != '\0' ? &t : NULL;
}

void cn_xstats_output_text(const struct cn_pages *pages, uint32_t port, FILE *out)
{
	for (uint32_t device = 0; device < CN_XSTATS_DEVICES; device++) {
		const struct cn_xstats_table *t = read_table(pages, port, device);
		char prefix[sizeof "member.4294967295.xstats"] = "xstats";
		char name[sizeof prefix + CN_XSTATS_NAME];

		if (device != 0) {
			(void)snprintf(prefix, sizeof prefix, "member.%u.xstats", device - 1);
		}
		for (uint32_t i = 0; t != NULL && i < t->n; i++) {
			if (t->stat[i].value != 0) {
				(void)snprintf(name, sizeof name, "%s.%s", prefix, t->stat[i].name);
				(void)fprintf(out, "%-24s %" PRIu64 "\n", name, t->stat[i].value);
			}
		}
		if (t != NULL && t->n_omitted != 0) {
			(void)snprintf(name, sizeof name, "%s_omitted", prefix);
			(void)fprintf(out, "%-24s %u\n", name, t->n_omitted);
		}
	}
}

json_t *cn_xstats_output_json(const struct cn_pages *pages, uint32_t port)
{
	json_t *devices = json_array();

	for (uint32_t device = 0; device < CN_XSTATS_DEVICES; device++) {
		const struct cn_xstats_table *t = read_table(pages, port, device);
		json_t *object;
		json_t *xstats;

		if (t == NULL) {
			continue;
		}
		object = json_object();
		xstats = json_object();
		cn_json_set_string(object, "device", t->device);
		json_object_set_new(
			object, "member", device != 0 ? json_integer(device - 1) : json_null());
		for (uint32_t i = 0; i < t->n; i++) {
			cn_json_set_number(xstats, t->stat[i].name, t->stat[i].value);
		}
		json_object_set_new(object, "xstats", xstats);
		cn_json_set_number(object, "xstats_omitted", t->n_omitted);
		json_array_append_new(devices, object);
	}
	return devices;
}

/** Prints one family: the counters, or how many of them are omitted. */
static void print_family(
	const struct cn_pages *pages, const char *name, const char *help, bool omitted, FILE *out)
{
	bool has_begun = false;

	for (uint32_t i = 0; i < CN_DPDK_PORTS * CN_XSTATS_DEVICES; i++) {
		const struct cn_xstats_table *t =
			read_table(pages, i / CN_XSTATS_DEVICES, i % CN_XSTATS_DEVICES);
		char port[sizeof "4294967295"];
		struct cn_label labels[] = {{"port", port}, {"device", NULL}, {0}, {0}};

		if (t == NULL) {
			continue;
		}
		if (!has_begun) {
			cn_exposition_family(out, name, help);
			has_begun = true;
		}
		(void)snprintf(port, sizeof port, "%u", i / CN_XSTATS_DEVICES);
		labels[1].value = t->device;
		if (omitted) {
			cn_exposition_sample(out, name, labels, t->n_omitted);
		}
		for (uint32_t k = 0; !omitted && k < t->n; k++) {
			labels[2] = (struct cn_label){"name", t->stat[k].name};
			cn_exposition_sample(out, name, labels, (double)t->stat[k].value);
		}
	}
}

void cn_xstats_output_metrics(const struct cn_pages *pages, FILE *out)
{
	print_family(pages, "dpdk_xstats_total", "A card's own counter, as its driver names it.",
		false, out);
	print_family(
		pages, "dpdk_xstats_omitted", "Counters of a card that are not shown.", true, out);
}
