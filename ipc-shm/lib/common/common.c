/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libcorosync_common: turns errors into each other and into names. Used by every client library and
 * by programs directly. Plain switches; needs nothing but the C library.
 */
#include <corosync/corotypes.h>

cs_error_t qb_to_cs_error(int result)
{
	static const cs_error_t errors[] = {
		[EBADF] = CS_ERR_BAD_HANDLE,
		[ENOMEM] = CS_ERR_NO_MEMORY,
		[ENOMSG] = CS_ERR_TRY_AGAIN,
		[ENOBUFS] = CS_ERR_TRY_AGAIN,
		[ETIMEDOUT] = CS_ERR_TRY_AGAIN,
		[EAGAIN] = CS_ERR_TRY_AGAIN,
		[EBADE] = CS_ERR_FAILED_OPERATION,
		[ETIME] = CS_ERR_TIMEOUT,
		[EINVAL] = CS_ERR_INVALID_PARAM,
		[EBUSY] = CS_ERR_BUSY,
		[EACCES] = CS_ERR_ACCESS,
		[EOVERFLOW] = CS_ERR_NAME_TOO_LONG,
		[EEXIST] = CS_ERR_EXIST,
		[ENOSPC] = CS_ERR_NO_SPACE,
		[EINTR] = CS_ERR_INTERRUPT,
		[ENOENT] = CS_ERR_NOT_EXIST,
		[ENODEV] = CS_ERR_NOT_EXIST,
		[ENOSYS] = CS_ERR_NOT_SUPPORTED,
		[ENOTSUP] = CS_ERR_NOT_SUPPORTED,
		[EBADMSG] = CS_ERR_MESSAGE_ERROR,
		[EMSGSIZE] = CS_ERR_TOO_BIG,
		[E2BIG] = CS_ERR_TOO_BIG,
	};
	unsigned error = -(unsigned)result;

	if (result >= 0) {
		return CS_OK;
	}
	return error < sizeof errors / sizeof *errors && errors[error] != 0 ? errors[error]
									    : CS_ERR_LIBRARY;
}

cs_error_t hdb_error_to_cs(int res)
{
	switch (res) {
	case 0:
		return CS_OK;
	case -EBADF:
		return CS_ERR_BAD_HANDLE;
	case -ENOMEM:
		return CS_ERR_NO_MEMORY;
	case -EMFILE:
		return CS_ERR_NO_RESOURCES;
	case -EACCES:
		return CS_ERR_ACCESS;
	default:
		return CS_ERR_LIBRARY;
	}
}

const char *cs_strerror(cs_error_t err)
{
#define NAME(e) \
	case e: \
		return #e
	switch (err) {
	case CS_OK:
		return "success";
		NAME(CS_ERR_LIBRARY);
		NAME(CS_ERR_VERSION);
		NAME(CS_ERR_INIT);
		NAME(CS_ERR_TIMEOUT);
		NAME(CS_ERR_TRY_AGAIN);
		NAME(CS_ERR_INVALID_PARAM);
		NAME(CS_ERR_NO_MEMORY);
		NAME(CS_ERR_BAD_HANDLE);
		NAME(CS_ERR_BUSY);
		NAME(CS_ERR_ACCESS);
		NAME(CS_ERR_NOT_EXIST);
		NAME(CS_ERR_NAME_TOO_LONG);
		NAME(CS_ERR_EXIST);
		NAME(CS_ERR_NO_SPACE);
		NAME(CS_ERR_INTERRUPT);
		NAME(CS_ERR_NAME_NOT_FOUND);
		NAME(CS_ERR_NO_RESOURCES);
		NAME(CS_ERR_NOT_SUPPORTED);
		NAME(CS_ERR_BAD_OPERATION);
		NAME(CS_ERR_FAILED_OPERATION);
		NAME(CS_ERR_MESSAGE_ERROR);
		NAME(CS_ERR_QUEUE_FULL);
		NAME(CS_ERR_QUEUE_NOT_AVAILABLE);
		NAME(CS_ERR_BAD_FLAGS);
		NAME(CS_ERR_TOO_BIG);
		NAME(CS_ERR_NO_SECTIONS);
		NAME(CS_ERR_CONTEXT_NOT_FOUND);
		NAME(CS_ERR_TOO_MANY_GROUPS);
		NAME(CS_ERR_SECURITY);
	default:
		return "unknown error";
	}
#undef NAME
}
