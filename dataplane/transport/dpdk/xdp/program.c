/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The XDP program's object, and the calls of libbpf; see program.h.
 */
#include "dataplane/transport/dpdk/xdp/program.h"

#include "dataplane/transport/dpdk/xdp/permission.h"
#include "rings/base/descriptor.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <errno.h>
#include <linux/if_link.h>
#include <sys/mman.h>

/** BPF_F_XDP_HAS_FRAGS of Linux 5.18. Drivers demand it at an MTU beyond one page. */
#define HAS_FRAGS (1u << 5)

/* Written by embed.py. */
extern const unsigned char cn_xdp_object[];
extern const size_t cn_xdp_object_len;

/** libbpf's last warning. A driver's reason for a refusal arrives in no other way. */
static __thread char warning[160];

static __attribute__((format(printf, 2, 0))) int capture(
	enum libbpf_print_level level, const char *fmt, va_list ap)
{
	if (level == LIBBPF_WARN) {
		(void)vsnprintf(warning, sizeof warning, fmt, ap);
		warning[strcspn(warning, "\n")] = '\0';
	}
	return 0;
}

static int load(struct cn_xdp_program *p, uint32_t flags)
{
	const uint32_t has_fragments = (flags & HAS_FRAGS) != 0;
	struct bpf_prog_info info = {0};
	struct bpf_program *program;
	void *shared;

	p->link_fd = -1;
	p->object = bpf_object__open_mem(cn_xdp_object, cn_xdp_object_len, NULL);
	if (p->object == NULL) {
		return -ENOMEM;
	}
	program = bpf_object__find_program_by_name(p->object, CN_XDP_PROGRAM_NAME);
	if (bpf_map__set_initial_value(bpf_object__find_map_by_name(p->object, ".rodata"),
		    &has_fragments, sizeof has_fragments) != 0 ||
		bpf_program__set_flags(program, flags) != 0 || bpf_object__load(p->object) != 0) {
		return -errno;
	}
	p->fd = bpf_program__fd(program);
	if (bpf_obj_get_info_by_fd(p->fd, &info, &(uint32_t){sizeof info}) != 0) {
		return -errno;
	}
	p->id = info.id;
	shared = mmap(NULL, sizeof *p->shared, PROT_READ | PROT_WRITE, MAP_SHARED,
		bpf_object__find_map_fd_by_name(p->object, "shared_map"), 0);
	if (shared == MAP_FAILED) {
		return -errno;
	}
	p->shared = shared;
	return 0;
}

/**
 * Many cards drop their link when a program goes, and would lose the report of a daemon's death. So
 * the program outlasts a killed daemon, provided that the next one can recognise it, which takes
 * CAP_SYS_ADMIN. Otherwise a BPF link ties the program to this process.
 */
static int attach(struct cn_xdp_program *p, const struct cn_rtnetlink_link *card)
{
	LIBBPF_OPTS(bpf_link_create_opts, native, .flags = XDP_FLAGS_DRV_MODE);
	int by_id = bpf_prog_get_fd_by_id(p->id);
	uint32_t flags = card->xdp_program == 0 ? XDP_FLAGS_UPDATE_IF_NOEXIST : 0;

	if (by_id < 0) {
		p->link_fd = bpf_link_create(p->fd, (int)card->index, BPF_XDP, &native);
		return p->link_fd >= 0 ? 0 : -errno;
	}
	cn_descriptor_close(&by_id);
	return bpf_xdp_attach((int)card->index, p->fd, flags | XDP_FLAGS_DRV_MODE, NULL);
}

int cn_xdp_program_load(struct cn_xdp_program *p, char *why, size_t cap)
{
	/* The application of an embedded node may use libbpf too. */
	libbpf_print_fn_t before = libbpf_set_print(capture);
	int rc = load(p, HAS_FRAGS);

	if (rc == -EINVAL) {
		cn_xdp_program_close(p);
		rc = load(p, 0);
	}
	(void)libbpf_set_print(before);
	if (rc != 0) {
		cn_xdp_permission_explain(rc, why, cap);
		cn_xdp_program_close(p);
	}
	return rc;
}

int cn_xdp_program_open(
	struct cn_xdp_program *p, const struct cn_rtnetlink_link *card, char *why, size_t cap)
{
	int rc = cn_xdp_program_load(p, why, cap);
	libbpf_print_fn_t before;

	if (rc != 0) {
		return rc;
	}
	warning[0] = '\0';
	before = libbpf_set_print(capture);
	rc = attach(p, card);
	(void)libbpf_set_print(before);
	if (rc != 0) {
		(void)snprintf(why, cap,
			"the driver of %s refuses XDP (%s): see `dmesg` and `coronet doctor`",
			card->name, warning[0] != '\0' ? warning : strerrordesc_np(-rc));
		cn_xdp_program_close(p);
		return rc;
	}
	p->if_index = card->index;
	return 0;
}

int cn_xdp_program_redirect(const struct cn_xdp_program *p, uint32_t queue, int fd)
{
	int map = bpf_object__find_map_fd_by_name(p->object, "xsks_map");

	return bpf_map_update_elem(map, &queue, &fd, BPF_ANY) == 0 ? 0 : -errno;
}

void cn_xdp_program_close(struct cn_xdp_program *p)
{
	struct cn_rtnetlink_link card;

	if (p->object == NULL) {
		return;
	}
	if (p->link_fd < 0 && cn_rtnetlink_link(p->if_index, &card) == 0 &&
		card.xdp_program == p->id) {
		/* A program that stays passes everything. */
		(void)bpf_xdp_detach((int)p->if_index, XDP_FLAGS_DRV_MODE, NULL);
	}
	cn_descriptor_close(&p->link_fd);
	if (p->shared != NULL) {
		(void)munmap(p->shared, sizeof *p->shared);
	}
	bpf_object__close(p->object);
	*p = (struct cn_xdp_program){0};
}
