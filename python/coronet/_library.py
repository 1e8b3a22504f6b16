# SPDX-License-Identifier: BSD-3-Clause
"""Loads libcoronet, and declares what this package uses of coronet/client.h."""

import functools
import os
import sysconfig
import threading
from typing import Any

import cffi

from ._errors import Error

DECLARATIONS = """
typedef enum {
    CS_OK = 1, CS_ERR_VERSION = 3, CS_ERR_TIMEOUT = 5, CS_ERR_TRY_AGAIN = 6,
    CS_ERR_INVALID_PARAM = 7, CS_ERR_NO_MEMORY = 8, CS_ERR_BAD_HANDLE = 9, CS_ERR_ACCESS = 11,
    CS_ERR_NOT_EXIST = 12, CS_ERR_EXIST = 14, CS_ERR_NAME_NOT_FOUND = 17, CS_ERR_NO_RESOURCES = 18,
    CS_ERR_NOT_SUPPORTED = 19, CS_ERR_BAD_OPERATION = 20, CS_ERR_FAILED_OPERATION = 21,
    CS_ERR_MESSAGE_ERROR = 22, CS_ERR_TOO_BIG = 26, CS_ERR_NO_SECTIONS = 27, CS_ERR_SECURITY = 100
} cs_error_t;
enum coronet_client_event_type {
    CORONET_CLIENT_REPLY = 1, CORONET_CLIENT_DONE = 2, CORONET_CLIENT_ANSWER = 3,
    CORONET_CLIENT_WRITE = 4, CORONET_CLIENT_RESULT = 5
};
enum { CORONET_REQUEST_MAX = 131072, CORONET_POSITION_MAX = 40, CORONET_RESULT_POSITION_MAX = 64 };

typedef struct coronet_client *coronet_client_t;
struct coronet_member {
    uint32_t node, pid;
};
struct coronet_write {
    const void *data;
    size_t len;
    struct coronet_member sender;
    uint64_t index, number, time_ns;
    uint32_t kind, cause;
    uint64_t session, request, tag;
    uint32_t version;
};
struct coronet_client_config {
    size_t size;
    const char *addresses, *key_file, *name;
    bool cleartext, read_only, resume;
    uint32_t session_timeout_ms, failover_ms, connect_timeout_ms;
    const char *group, *cert_file, *private_key_file, *ca_file;
};
struct coronet_client_event {
    uint32_t type;
    cs_error_t result;
    uint64_t number, serial, index;
    const void *data;
    size_t len;
    const struct coronet_write *write;
};
struct coronet_client_info {
    uint64_t session, submitted, done, connections;
    uint32_t replica, reserved[7];
};

cs_error_t coronet_connect(const struct coronet_client_config *, coronet_client_t *, char *,
    size_t);
cs_error_t coronet_submit(coronet_client_t, const void *, size_t, uint64_t *);
cs_error_t coronet_query(coronet_client_t, const void *, size_t, uint64_t *);
cs_error_t coronet_follow(coronet_client_t, uint64_t);
cs_error_t coronet_follow_after(coronet_client_t, const char *);
cs_error_t coronet_client_position(const struct coronet_client_event *, char *);
cs_error_t coronet_subscribe(coronet_client_t, uint64_t);
cs_error_t coronet_subscribe_after(coronet_client_t, const char *);
cs_error_t coronet_result_position(const struct coronet_client_event *, char *);
cs_error_t coronet_client_poll(coronet_client_t, int, struct coronet_client_event *, size_t,
    size_t *);
cs_error_t coronet_client_keep(coronet_client_t, uint64_t);
cs_error_t coronet_client_fd(coronet_client_t, int *);
cs_error_t coronet_client_status(coronet_client_t, struct coronet_client_info *);
const char *coronet_client_group(coronet_client_t);
const char *coronet_client_explain(coronet_client_t);
cs_error_t coronet_client_shutdown(coronet_client_t, bool);
cs_error_t coronet_disconnect(coronet_client_t, bool);
"""
SONAME = "libcoronet.so.1"
# Coronet's libraries are installed outside the linker's path.
FOLDERS = [f"{prefix}/{libdir}/coronet" for prefix in ("/usr/local", "/usr")
           for libdir in (f"lib/{sysconfig.get_config_var('MULTIARCH')}", "lib64", "lib")]

ffi: Any = cffi.FFI()
ffi.cdef(DECLARATIONS)

# cffi takes a lock at the first use of each type and function. A child of fork() or a signal
# handler could find that lock taken, so all first uses are here and in load().
for _name in ("char[]", "char[1024]", "coronet_client_t *", "cs_error_t", "int *", "size_t *",
              "uint64_t *", "struct coronet_client_config", "struct coronet_client_config *",
              "struct coronet_client_event[]", "struct coronet_client_info *"):
    ffi.typeof(_name)
_loading = threading.RLock()
os.register_at_fork(before=_loading.acquire, after_in_parent=_loading.release,
                    after_in_child=_loading.release)


def load() -> Any:
    """The library, with all its names looked up."""
    with _loading:
        return _load()


@functools.cache
def _load() -> Any:
    """The first libcoronet that has the client: on the linker's path, then in FOLDERS."""
    problems = []
    for folder in ("", *filter(os.path.isdir, FOLDERS)):
        path = os.path.join(folder, SONAME)
        try:
            # libcoronet has no run path by which to find this sibling.
            sibling = ffi.dlopen(os.path.join(folder, "libcorosync_common.so.4"))
            library = ffi.dlopen(path)
            ffi.dlclose(sibling)
        except OSError as error:
            problems.append(str(error))
            continue
        if all(hasattr(library, name) for name in dir(library)):
            return library
        problems.append(f"{path} is too old")
    raise Error(f"no usable {SONAME}: install the Coronet that this package is from, or add the "
                f"folder of its libraries to LD_LIBRARY_PATH ({'; '.join(problems)})")
