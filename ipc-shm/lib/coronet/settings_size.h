/* SPDX-License-Identifier: BSD-3-Clause */
/* What every call says to settings whose `size` is not that of this library's struct. */
#ifndef CN_SETTINGS_SIZE_H
#define CN_SETTINGS_SIZE_H

#define CN_SETTINGS_SIZE_FAULT                                                               \
	"The settings' `size` is not this library's. Set it to the size of the struct, and " \
	"rebuild the program with this library's headers."

/** The size of a replica's settings in a program that was built with 0.9.0 [bytes]. */
#define CN_REPLICA_SETTINGS_SIZE_0_9 offsetof(struct coronet_replica_config, publishes)

#endif
