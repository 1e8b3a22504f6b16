/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Numbers that clients, services and Corosync's headers agree on: services and error values. Used
 * by both sides of the IPC through request.h; constants only.
 */
#ifndef CN_CODES_H
#define CN_CODES_H

/** Service numbers, as in corosync/corodefs.h. */
enum cn_service {
	CN_SERVICE_CMAP = 0,
	CN_SERVICE_CFG = 1,
	CN_SERVICE_CPG = 2,
	CN_SERVICE_QUORUM = 3,
	CN_SERVICE_PLOAD = 4,
	CN_SERVICE_VOTEQUORUM = 5,
	CN_SERVICE_MON = 6,
	CN_SERVICE_WD = 7,
	/** Messages that only Coronet's nodes understand; Corosync drops them silently. */
	CN_SERVICE_CORONET = 40
};

/** Values of cs_error_t that services answer with, by the names of corosync/corotypes.h. */
enum cn_cs {
	CN_CS_OK = 1,
	CN_CS_LIBRARY = 2,
	CN_CS_VERSION = 3,
	CN_CS_TRY_AGAIN = 6,
	CN_CS_INVALID_PARAM = 7,
	CN_CS_NO_MEMORY = 8,
	CN_CS_BAD_HANDLE = 9,
	CN_CS_BUSY = 10,
	CN_CS_ACCESS = 11,
	CN_CS_NOT_EXIST = 12,
	CN_CS_NAME_TOO_LONG = 13,
	CN_CS_EXIST = 14,
	CN_CS_NO_SPACE = 15,
	CN_CS_INTERRUPT = 16,
	CN_CS_NAME_NOT_FOUND = 17,
	CN_CS_NO_RESOURCES = 18,
	CN_CS_NOT_SUPPORTED = 19,
	CN_CS_FAILED_OPERATION = 21,
	CN_CS_MESSAGE_ERROR = 22,
	CN_CS_TOO_BIG = 26,
	CN_CS_NO_SECTIONS = 27
};

#endif
