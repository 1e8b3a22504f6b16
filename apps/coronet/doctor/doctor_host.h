/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the checks of `coronet doctor` share: the output of findings, and reads of /proc and /sys
 * below a root that tests can replace.
 */
#ifndef CN_DOCTOR_HOST_H
#define CN_DOCTOR_HOST_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

/** Poll threads that a patient may have. */
#define CN_DOCTOR_CORES 4u

/** One poll thread, as the configuration wants it. */
struct cn_doctor_core {
	int32_t cpu;         /**< its processor; -1: not pinned */
	bool spins;          /**< it never sleeps */
	const char *device;  /**< its PCI address; NULL: it has no PCI device */
	const char *devargs; /**< dpdk.port.device as written, with its arguments; or NULL */
	bool is_refused;     /**< the process may not run on that processor */
};

/** What the process may do. */
struct cn_doctor_process {
	uint64_t lockable;   /**< memory that it may pin for a device [bytes] */
	bool locks_itself;   /**< it has no limit of locked memory, so that none is paged out */
	bool lacks_realtime; /**< it may not have that priority */
	bool is_root;
	bool may_probe; /**< it may take hugepages for a moment */
};

/** How the kernel limits the buffers of the daemon's sockets. */
enum cn_doctor_sockets {
	CN_DOCTOR_SOCKETS_NONE, /**< the transport bypasses the kernel */
	CN_DOCTOR_SOCKETS_CAPPED,
	CN_DOCTOR_SOCKETS_UNCAPPED /**< CAP_NET_ADMIN lifts the limits */
};

struct cn_doctor_rdma;

/** What is looked at. */
struct cn_doctor_patient {
	const char *root;         /**< where proc, sys and dev are: "" on a host */
	bool has_dpdk_hugepages;  /**< DPDK takes some of those below */
	uint32_t hugepages_mib;   /**< hugepages that are to be free [MiB]; 0: none are needed */
	uint64_t dpdk_page_sizes; /**< page sizes that DPDK can use; see hugepage_room.h */
	bool hugepages_required;  /**< the daemon does not start without hugepages */
	uint32_t dpdk_memory_mib;
	struct cn_doctor_process process;
	const struct cn_doctor_rdma *rdma; /**< NULL: the transport is another */
	bool sched_rr;                     /**< system.sched_rr */
	bool exclusive;                    /**< totem.poll_core_exclusive */
	uint32_t token_ms;                 /**< for which a node may be silent; 0: not known */
	uint32_t n_nodes;
	uint32_t n_ipv4_addresses, n_ipv6_addresses; /**< that the kernel has to resolve */
	enum cn_doctor_sockets sockets;
	uint32_t n_cores;
	struct cn_doctor_core core[CN_DOCTOR_CORES];
};

/** Bytes of a path, and of a file's first line. */
#define CN_DOCTOR_PATH 256u
#define CN_DOCTOR_LINE 1024u

/** One run of the checks. */
struct cn_doctor {
	const struct cn_doctor_patient *p;
	FILE *out;
	uint32_t n_fix;
	bool card_needs_hugepages; /**< one has no IOMMU */
};

/** Prints a finding, marked `ok` or `FIX`. @role any */
void cn_doctor_say(struct cn_doctor *x, bool ok, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/** Prints a drawback or a risk: marked `note` if it is tolerable, else `FIX`. @role any */
void cn_doctor_note(struct cn_doctor *x, bool is_tolerable, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/**
 * Reads the first line of the file whose path fmt gives.
 *
 * @param ret [CN_DOCTOR_LINE] the line without its end; empty if there is none
 * @return false: there is no such file
 * @role any
 */
bool cn_doctor_read(const struct cn_doctor *x, char *ret, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/**
 * Finds the first line of a file that begins with a label.
 *
 * @param ret [CN_DOCTOR_LINE] what follows the label
 * @return false: there is no such line
 * @role any
 */
bool cn_doctor_read_field(
	const struct cn_doctor *x, const char *file, const char *label, char *ret);

/** @return whether a file exists. @role any */
bool cn_doctor_exists(const struct cn_doctor *x, const char *file);

/**
 * Says whether a list of processors as the kernel writes it, `0-2,5`, has one of them. What is no
 * list, as `(null)`, has none.
 *
 * @param list text
 * @param cpu  number of a processor
 * @return true if it stands in the list
 * @role any
 */
bool cn_doctor_list_has(const char *list, uint32_t cpu);

#endif
