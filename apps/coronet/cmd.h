/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sub-commands of `coronet`. Each takes its own arguments and returns the exit status;
 * main.c holds the table, and prints how a command is used.
 */
#ifndef CN_CMD_H
#define CN_CMD_H

/** Exit statuses of the program; `conf check` adds those of the daemon. */
enum cn_cmd_status {
	CN_CMD_USAGE = -1, /**< after a message: main.c prints the usage and sets the status */
	CN_CMD_OK = 0,
	CN_CMD_FOUND = 1, /**< `diagnose`: something is wrong; `ok-to-stop`: it is not */
	CN_CMD_FAILED = 2
};

/**
 * Checks, prints, compares or documents configurations: `coronet conf ...`.
 *
 * @param argc number of arguments, argv[0] is the sub-command itself
 * @param argv [argc]
 * @return an enum cn_cmd_status, or the exit status of a daemon that is given the same file
 * @role any
 */
int cn_cmd_conf(int argc, char **argv);

/**
 * `coronet init NODE...`: writes a configuration and a key. Parameters as above.
 *
 * @return enum cn_cmd_status: CN_CMD_FAILED if a file exists or cannot be written, or if no cluster
 *         would form with these nodes
 * @role any
 */
int cn_cmd_init(int argc, char **argv);

/**
 * `coronet status`: how the daemon stands. Parameters and result as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_status(int argc, char **argv);

/**
 * `coronet members`: the members of the ring. Parameters and result as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_members(int argc, char **argv);

/**
 * `coronet groups [--json]`: the process groups, members and replicas. Parameters as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_groups(int argc, char **argv);

/**
 * `coronet ok-to-stop [--wait[=SECONDS]] [NODE]...`. Parameters as above.
 *
 * @return CN_CMD_OK: it is; CN_CMD_FOUND: it is not; CN_CMD_FAILED: not known; CN_CMD_USAGE
 * @role any
 */
int cn_cmd_ok_to_stop(int argc, char **argv);

/**
 * `coronet replica add|remove|verify|dump|recover`: the voters and the directories of durable
 * replicas. Parameters as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_replica(int argc, char **argv);

/**
 * `coronet conf`, also named `config`: shows the configuration in effect and where each value comes
 * from, and passes the other verbs to cn_cmd_conf(). Parameters as above.
 *
 * @return as cn_cmd_conf()
 * @role any
 */
int cn_cmd_config(int argc, char **argv);

/**
 * `coronet diagnose [--json]`: what is wrong with the cluster. Parameters as above.
 *
 * @return CN_CMD_OK: nothing; CN_CMD_FOUND; CN_CMD_FAILED: it cannot be told; CN_CMD_USAGE
 * @role any
 */
int cn_cmd_diagnose(int argc, char **argv);

/**
 * `coronet top [--interval SECONDS] [--count N]`: what the ring does now. Parameters and result as
 * above.
 *
 * @return enum cn_cmd_status: CN_CMD_FAILED also if the daemon ends meanwhile
 * @role any
 */
int cn_cmd_top(int argc, char **argv);

/**
 * `coronet serve [--listen ADDRESS:PORT]`: metrics, status and a live page over HTTP, until SIGINT
 * or SIGTERM. Parameters as above.
 *
 * @return enum cn_cmd_status: CN_CMD_FAILED if it cannot listen; no daemon is no failure
 * @role any
 */
int cn_cmd_serve(int argc, char **argv);

/**
 * `coronet engines`: the service engines of the daemon. Parameters and result as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_engines(int argc, char **argv);

/**
 * `coronet stats [PREFIX]`: the daemon's counters. Parameters and result as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_stats(int argc, char **argv);

/**
 * `coronet dpdk ports|stats`: the ports of a daemon. Parameters and result as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_dpdk(int argc, char **argv);

/**
 * `coronet dpdk capture -w FILE`: writes the packets of the DPDK ports as pcapng.
 *
 * @param argv [argc] from the word `capture` on
 * @return exit status
 * @role any
 */
int cn_cmd_capture(int argc, char **argv);

/**
 * `coronet rdma status|stats`: the RDMA port of a daemon. Parameters and result as above.
 *
 * @return enum cn_cmd_status
 * @role any
 */
int cn_cmd_rdma(int argc, char **argv);

/**
 * `coronet doctor`: whether this host suits a configuration. Parameters and result as above.
 *
 * @return enum cn_cmd_status: CN_CMD_FAILED if something is to be changed
 * @role control
 */
int cn_cmd_doctor(int argc, char **argv);

/**
 * `coronet doctor --speed`; without that option, cn_cmd_doctor(). Parameters as above.
 *
 * @return enum cn_cmd_status: advice is no failure
 * @role control
 */
int cn_cmd_doctor_speed(int argc, char **argv);

struct cn_conf_diags;

/** Says why a file could not be read. Warnings stand in no one's way. @role any */
void cn_cmd_doctor_say_why(const struct cn_conf_diags *d, int err);

/**
 * `coronet enable [--root DIRECTORY]`: from now on coronetd is what services of this host mean by
 * corosync.service, and its programs load our client libraries. Parameters as above. May be
 * repeated.
 *
 * @return enum cn_cmd_status: CN_CMD_FAILED if Corosync runs, or a link cannot be made
 * @role any
 */
int cn_cmd_enable(int argc, char **argv);

/**
 * `coronet disable [--root DIRECTORY]`: undoes what enable did. Parameters and result as above.
 *
 * @return enum cn_cmd_status: CN_CMD_FAILED if coronetd runs, or a link cannot be removed
 * @role any
 */
int cn_cmd_disable(int argc, char **argv);

#endif
