/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What a configuration is applied to: this host. Names, addresses, users and what is built in come
 * through here, so that tests apply files to hosts that do not exist and need no network.
 */
#ifndef CN_CONF_ENV_H
#define CN_CONF_ENV_H

#include "controlplane/config/conf.h"
#include "controlplane/config/resolve/conf_names.h"

/** Directory of sockets and run-time files unless CORONET_RUNTIME_DIR says otherwise. */
#define CN_CONF_RUNTIME_DIR "/run/coronet"
/** The state directory of root's daemon, and that of Corosync. */
#define CN_CONF_STATE_DIR          "/var/lib/coronet"
#define CN_CONF_COROSYNC_STATE_DIR "/var/lib/corosync"
/** Follows the cause for which a state directory cannot be created. */
#define CN_CONF_STATE_DIR_REMEDY \
	"; repair it, or copy any state to PATH and write state_dir: PATH into the section system"

struct cn_conf_job;

/** One host. Strings live at least as long as the struct. */
struct cn_conf_env {
	uint32_t nodeid;         /**< local node named by -n or CORONET_NODEID; 0: find it */
	uint32_t runs_as;        /**< local node if neither name nor address tells; 0: none */
	const char *nodename;    /**< host name, as uname gives it */
	const char *runtime_dir; /**< CORONET_RUNTIME_DIR, or NULL if not set */
	const char *state_dirs;  /**< STATE_DIRECTORY, a list with colons; or NULL */
	const char *state_home;  /**< XDG_STATE_HOME, or NULL */
	const char *home;        /**< HOME, or NULL */
	bool is_embedded;        /**< the node runs in an application */
	bool is_daemon;          /**< this process is the daemon, so its file permissions count */
	bool root;               /**< the daemon runs as root */
	/** Corosync's state directory is a mount point or a link, and more likely than ours to
	 * outlast a container. */
	bool mounts_corosync_state;
	/** CN_CONF_STATE_DIR lies on a read-only mount, as under ProtectSystem=strict. */
	bool has_read_only_state;
	const union cn_conf_sockaddr *addrs; /**< [n_addrs] addresses of this host's interfaces */
	const union cn_conf_sockaddr *masks; /**< [n_addrs] their netmasks; NULL: unknown */
	size_t n_addrs;

	/**
	 * Finds the address of a name or of an address as text.
	 * @return 0; -ENOENT: none of the wanted kind
	 */
	int (*resolve)(const struct cn_conf_env *e, const char *text,
		enum cn_conf_ip_version version, union cn_conf_sockaddr *ret);
	/**
	 * Finds the name of an address.
	 * @return 0; -ENOENT: it has none
	 */
	int (*reverse)(const struct cn_conf_env *e, const union cn_conf_sockaddr *addr, char *ret,
		size_t cap);
	/**
	 * Finds a user's or a group's number by name.
	 * @return 0; -ENOENT: no such name
	 */
	int (*user)(const struct cn_conf_env *e, const char *name, uint32_t *ret);
	int (*group)(const struct cn_conf_env *e, const char *name, uint32_t *ret);
	/**
	 * Further checks, which cn_conf_load() runs last; NULL: none. See preflight.h.
	 * @return 0 (also with errors appended); -ENOMEM
	 */
	int (*check)(const struct cn_conf_job *j);

	struct cn_conf_names *names; /**< answers of this host; it is asked once for each */
	bool silent; /**< the host is not asked: what is not in `names` does not exist */
	void *priv;  /**< for whoever filled the struct */
};

/**
 * Describes the host that the program runs on: uname, getifaddrs, getaddrinfo, the user database,
 * and the variables CORONET_NODEID, CORONET_RUNTIME_DIR, STATE_DIRECTORY, XDG_STATE_HOME and HOME
 * (all ignored in a set-id program).
 *
 * @param e   memory of the caller; end it with cn_conf_env_fini()
 * @param d   an error is appended for a CORONET_NODEID that is no number
 * @return 0; -EINVAL: wrong CORONET_NODEID; another -errno of the system
 * @role any
 */
CN_MUST_CHECK int cn_conf_env_system(struct cn_conf_env *e, struct cn_conf_diags *d);

/**
 * Frees what cn_conf_env_system() took.
 *
 * @param e host; NULL and one that cn_conf_env_system() refused are fine
 * @return nothing
 * @role any
 */
void cn_conf_env_fini(struct cn_conf_env *e);

/**
 * Reads a node id.
 *
 * @param text decimal number from 1 to 4294967295
 * @param ret  the number; untouched on failure
 * @return 0, -EINVAL
 * @role any
 */
CN_MUST_CHECK int cn_conf_env_nodeid(const char *text, uint32_t *ret);

#endif
