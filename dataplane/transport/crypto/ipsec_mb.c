/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Loads IPsec-MB, and drives its job and direct interfaces; see ipsec_mb.h.
 */
#include "dataplane/transport/crypto/ipsec_mb.h"

#include "dataplane/transport/crypto/aes_gcm.h"
#include "dataplane/transport/crypto/cbc.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/assert.h"

#include <dlfcn.h>
#include <intel-ipsec-mb.h>
#include <openssl/crypto.h>
#include <stdalign.h>
#include <stdio.h>
#include <sys/platform/x86.h>

/** Without SAFE_DATA the library leaves keys on the stack, and so in core dumps. */
#define FEATURES_NEEDED (IMB_CPUFLAGS_AVX2 | IMB_FEATURE_SAFE_DATA)
/** A pass over all lanes costs about as much as hashing so many buffers one by one. */
#define HMAC_BREAK_EVEN 7u
/** Longest buffer that a job may hash or encrypt: lanes count in 16 bits [bytes]. */
#define JOB_LEN_MAX 65000u
/** Words of the longest key schedule of AES. */
#define SCHEDULE_WORDS 60u

struct cn_ipsec_mb_gcm {
	struct gcm_key_data key;
	struct gcm_context_data work;
};

_Static_assert(sizeof(struct cn_ipsec_mb_gcm) <= CN_IPSEC_MB_GCM_SIZE, "a key of AES-GCM");

struct cn_ipsec_mb {
	void *library;
	size_t size; /**< with `manager` [bytes] */
	uint32_t key_len;
	aes_gcm_pre_t gcm_key;
	aes_gcm_enc_dec_t gcm_seal, gcm_open;
	alignas(16) uint32_t encrypt[SCHEDULE_WORDS], decrypt[SCHEDULE_WORDS];
	alignas(64) IMB_MGR manager; /**< its lanes follow it, and hold states of HMAC */
};

/** The function of that name in the library, with the type that its header declares. */
#define FUNCTION(library, name) ((__typeof__(name) *)dlsym(library, #name))

/**
 * The library chooses its instructions by CPUID alone. That also lists those whose registers the
 * kernel has turned off, and these end the process with SIGILL. So the C library, which reads XCR0
 * too, decides whether IPsec-MB is loaded, and in start_manager() whether it may use AVX-512.
 *
 * The layouts of the manager and of a job change between minor versions under one soname, so
 * another version than the header's is not used.
 */
static void *load(void)
{
	char soname[32];
	void *library;

	if (!CPU_FEATURE_ACTIVE(AVX2)) {
		return NULL;
	}
	(void)snprintf(soname, sizeof soname, "libIPSec_MB.so.%d", IMB_VERSION_NUM >> 16);
	library = dlopen(soname, RTLD_NOW | RTLD_LOCAL);
	if (library != NULL &&
		(FUNCTION(library, imb_get_version) == NULL ||
			FUNCTION(library, imb_get_version)() >> 8 != IMB_VERSION_NUM >> 8 ||
			(FUNCTION(library, imb_get_feature_flags)() & IMB_CPUFLAGS_AVX2) !=
				IMB_CPUFLAGS_AVX2)) {
		(void)dlclose(library);
		return NULL;
	}
	return library;
}

static bool start_manager(struct cn_ipsec_mb *mb)
{
	IMB_MGR *m = FUNCTION(mb->library, imb_set_pointers_mb_mgr)(&mb->manager, 0, 1);

	if (m == NULL) {
		return false;
	}
	if (CPU_FEATURE_ACTIVE(AVX512F)) {
		FUNCTION(mb->library, init_mb_mgr_auto)(m, NULL);
	} else {
		FUNCTION(mb->library, init_mb_mgr_avx2)(m);
	}
	return m->imb_errno == 0 && (m->features & FEATURES_NEEDED) == FEATURES_NEEDED;
}

static void choose_aes(struct cn_ipsec_mb *mb, const uint8_t *cbc_key)
{
	const IMB_MGR *m = &mb->manager;
	const struct {
		keyexp_t expand;
		aes_gcm_pre_t key;
		aes_gcm_enc_dec_t seal, open;
	} of[] = {{m->keyexp_128, m->gcm128_pre, m->gcm128_enc, m->gcm128_dec},
		{m->keyexp_192, m->gcm192_pre, m->gcm192_enc, m->gcm192_dec},
		{m->keyexp_256, m->gcm256_pre, m->gcm256_enc, m->gcm256_dec}};
	uint32_t idx = (mb->key_len - IMB_KEY_128_BYTES) / 8;

	cn_assert(idx < CN_ARRAY_LEN(of));
	of[idx].expand(cbc_key, mb->encrypt, mb->decrypt);
	mb->gcm_key = of[idx].key;
	mb->gcm_seal = of[idx].seal;
	mb->gcm_open = of[idx].open;
}

struct cn_ipsec_mb *cn_ipsec_mb_open(uint32_t key_len, const uint8_t *cbc_key)
{
	void *library = load();
	struct cn_ipsec_mb *mb;
	size_t size;

	if (library == NULL) {
		return NULL;
	}
	size = offsetof(struct cn_ipsec_mb, manager) + FUNCTION(library, imb_get_mb_mgr_size)();
	mb = cn_secret_alloc(size);
	if (mb == NULL) {
		(void)dlclose(library);
		return NULL;
	}
	mb->library = library;
	mb->size = size;
	mb->key_len = key_len;
	if (!start_manager(mb)) {
		cn_ipsec_mb_close(mb);
		return NULL;
	}
	if (key_len != 0) {
		choose_aes(mb, cbc_key);
	}
	return mb;
}

void cn_ipsec_mb_close(struct cn_ipsec_mb *mb)
{
	if (mb != NULL) {
		void *library = mb->library;

		cn_secret_free(mb, mb->size);
		(void)dlclose(library);
	}
}

/* Jobs. Each is submitted to a free lane, and all lanes run when none is left. */

static void submit(IMB_MGR *m)
{
	for (const IMB_JOB *job = IMB_SUBMIT_JOB(m); job != NULL; job = IMB_GET_COMPLETED_JOB(m)) {
		cn_assert(job->status == IMB_STATUS_COMPLETED);
	}
}

static void finish(IMB_MGR *m)
{
	for (const IMB_JOB *job = IMB_FLUSH_JOB(m); job != NULL; job = IMB_FLUSH_JOB(m)) {
		cn_assert(job->status == IMB_STATUS_COMPLETED);
	}
}

bool cn_ipsec_mb_cbc_encrypt(struct cn_ipsec_mb *mb, const struct cn_crypto_buf *bufs, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++) {
		if (bufs[i].len > JOB_LEN_MAX) {
			return false;
		}
	}
	for (uint32_t i = 0; i < n; i++) {
		*IMB_GET_NEXT_JOB(&mb->manager) = (IMB_JOB){.cipher_mode = IMB_CIPHER_CBC,
			.cipher_direction = IMB_DIR_ENCRYPT,
			.hash_alg = IMB_AUTH_NULL,
			.chain_order = IMB_ORDER_CIPHER_HASH,
			.enc_keys = mb->encrypt,
			.dec_keys = mb->decrypt,
			.key_len_in_bytes = mb->key_len,
			.iv = bufs[i].data,
			.iv_len_in_bytes = CN_CBC_BLOCK,
			.src = bufs[i].data + CN_CBC_BLOCK,
			.dst = bufs[i].data + CN_CBC_BLOCK,
			.msg_len_to_cipher_in_bytes = bufs[i].len - CN_CBC_BLOCK};
		submit(&mb->manager);
	}
	finish(&mb->manager);
	return true;
}

/** With the CPU's SHA instructions, libcrypto is as fast for each buffer as the lanes are. */
static bool is_hmac_faster(const struct cn_ipsec_mb *mb, enum cn_crypto_hash hash,
	const struct cn_crypto_buf *bufs, uint32_t n)
{
	uint32_t longest = 0;
	uint64_t bytes = 0;

	if ((mb->manager.features & IMB_FEATURE_SHANI) != 0 &&
		(hash == CN_HASH_SHA1 || hash == CN_HASH_SHA256)) {
		return false;
	}
	for (uint32_t i = 0; i < n; i++) {
		if (bufs[i].len == 0 || bufs[i].len > JOB_LEN_MAX) {
			return false;
		}
		longest = CN_MAX(longest, bufs[i].len);
		bytes += bufs[i].len;
	}
	return bytes > (uint64_t)HMAC_BREAK_EVEN * longest;
}

bool cn_ipsec_mb_hmac(struct cn_ipsec_mb *mb, const struct cn_hmac *h,
	const struct cn_crypto_buf *bufs, uint32_t n, uint8_t (*ret)[CN_HMAC_TAG_MAX])
{
	static const IMB_HASH_ALG algorithms[] = {[CN_HASH_MD5] = IMB_AUTH_MD5,
		[CN_HASH_SHA1] = IMB_AUTH_HMAC_SHA_1,
		[CN_HASH_SHA256] = IMB_AUTH_HMAC_SHA_256,
		[CN_HASH_SHA384] = IMB_AUTH_HMAC_SHA_384,
		[CN_HASH_SHA512] = IMB_AUTH_HMAC_SHA_512};

	if (!is_hmac_faster(mb, h->hash, bufs, n)) {
		return false;
	}
	for (uint32_t i = 0; i < n; i++) {
		/* Each state of libcrypto begins with the words that IPsec-MB goes on from. */
		*IMB_GET_NEXT_JOB(&mb->manager) = (IMB_JOB){.cipher_mode = IMB_CIPHER_NULL,
			.cipher_direction = IMB_DIR_ENCRYPT,
			.hash_alg = algorithms[h->hash],
			.chain_order = IMB_ORDER_HASH_CIPHER,
			.u.HMAC = {(const uint8_t *)&h->inner, (const uint8_t *)&h->outer},
			.src = bufs[i].data,
			.msg_len_to_hash_in_bytes = bufs[i].len,
			.auth_tag_output = ret[i],
			.auth_tag_output_len_in_bytes = h->tag_len};
		submit(&mb->manager);
	}
	finish(&mb->manager);
	return true;
}

/* AES-GCM needs no job: it is parallel within a datagram. */

void cn_ipsec_mb_gcm_key(struct cn_ipsec_mb *mb, struct cn_ipsec_mb_gcm *g, const uint8_t *key)
{
	mb->gcm_key(key, &g->key);
}

void cn_ipsec_mb_gcm_seal(struct cn_ipsec_mb *mb, struct cn_ipsec_mb_gcm *g, const uint8_t *nonce,
	const uint8_t *clear, uint32_t len, uint8_t *ret)
{
	mb->gcm_seal(
		&g->key, &g->work, ret, clear, len, nonce, NULL, 0, ret + len, CN_AES_GCM_TAG_LEN);
}

bool cn_ipsec_mb_gcm_open(struct cn_ipsec_mb *mb, struct cn_ipsec_mb_gcm *g, const uint8_t *nonce,
	const uint8_t *sealed, uint32_t len, uint8_t *ret)
{
	uint8_t tag[CN_AES_GCM_TAG_LEN];

	mb->gcm_open(&g->key, &g->work, ret, sealed, len, nonce, NULL, 0, tag, sizeof tag);
	return CRYPTO_memcmp(tag, sealed + len, sizeof tag) == 0;
}
