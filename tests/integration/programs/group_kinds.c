/* SPDX-License-Identifier: BSD-3-Clause */
/* Sends "first" and "end" to the group "kinds", and between them every kind of the library's own.
 */
#include "ipc-shm/lib/coronet/group_handle.h"

#include <string.h>

int main(void)
{
	coronet_group_t g = 0;
	bool ok = coronet_join("kinds", &g) == CS_OK &&
		  coronet_send(g, "first", 5, CORONET_AGREED) == CS_OK;

	for (uint32_t kind = 1; ok && kind <= CN_NATIVE_KIND_MAX; kind++) {
		size_t len = (kind - 1) * 20;
		void *buf;

		ok = cn_group_claim(cn_group_get(g), (uint8_t)kind, len, &buf) == CS_OK;
		if (ok) {
			memset(buf, 'k', len);
			ok = cn_group_commit(cn_group_get(g), len, CORONET_SAFE) == CS_OK;
		}
	}
	ok = ok && coronet_send(g, "end", 3, CORONET_AGREED) == CS_OK;
	return coronet_leave(g) == CS_OK && ok ? 0 : 1;
}
