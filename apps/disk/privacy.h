/* SPDX-License-Identifier: BSD-3-Clause */
/* Keeps the other users of the host out of the disk's directory. */
#ifndef CN_DISK_PRIVACY_H
#define CN_DISK_PRIVACY_H

/**
 * Takes all rights of the group and of others from the disk's files, such as an image that `cp` has
 * made. The directory follows if it is this user's, and holds nothing else. A device keeps its
 * mode.
 *
 * @role any
 */
void cn_privacy_restrict(int directory);

#endif
