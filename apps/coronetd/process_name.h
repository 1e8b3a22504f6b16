/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon under Corosync's name, for scripts that look for a process called corosync, such as
 * `pcs cluster kill`. Called by main() before there are threads.
 */
#ifndef CN_PROCESS_NAME_H
#define CN_PROCESS_NAME_H

#include <stdbool.h>

/** Where Corosync keeps its pid. */
#define CN_COROSYNC_PID_FILE "/run/corosync.pid"

/**
 * Takes the name corosync if the program was started under it, or if CORONET_UNIT_ALIAS names a
 * link to coronetd.service, as `coronet enable` makes one.
 *
 * @param argv0 argv[0]; may be overwritten
 * @return true if the process has that name now
 * @role any
 */
bool cn_process_name_adopt(char *argv0);

#endif
