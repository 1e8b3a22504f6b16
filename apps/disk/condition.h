/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells health probes whether this node serves its clients, and if not, why. NBD clients get the
 * text as the export's description, and systemd as the unit's status. The agent disk-export parses
 * its first sentence: "Replica ID of GROUP is ready.", "... is waiting." or "... is barred.".
 *
 * The text follows from the flags by which connection.c holds requests back. A probe with a
 * judgement of its own could call a node healthy that admits no request. The owner is whoever holds
 * the server's lock.
 */
#ifndef CN_DISK_CONDITION_H
#define CN_DISK_CONDITION_H

/** @return some sentences, valid until the next call @role owner */
const char *cn_condition_text(void);

/** Tells systemd if the text has changed, at most once a second. @role owner */
void cn_condition_publish(void);

#endif
