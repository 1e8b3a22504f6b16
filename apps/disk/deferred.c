/* SPDX-License-Identifier: BSD-3-Clause */
/* The table of deferred erases; see deferred.h. */
#include "apps/disk/deferred.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

/** Added to a step while a thread erases it. */
#define STEP_RUNNING 4u

/** No I/O is done under the lock. */
static struct deferred {
	pthread_mutex_t lock;
	pthread_cond_t step_ended;
	uint8_t *steps; /**< an enum cn_deferred_step for each step, as far as needed */
	size_t n_steps;
	atomic_size_t n_open; /**< steps that are not done; changed only under the lock */
} deferred = {.lock = PTHREAD_MUTEX_INITIALIZER, .step_ended = PTHREAD_COND_INITIALIZER};

static void store_step(size_t idx, unsigned step)
{
	deferred.n_open +=
		(size_t)(step != CN_DEFERRED_DONE) - (deferred.steps[idx] != CN_DEFERRED_DONE);
	deferred.steps[idx] = (uint8_t)step;
}

void cn_deferred_set(uint64_t offset, uint64_t end, enum cn_deferred_step step)
{
	size_t n = end / CN_DEFERRED_LEN;

	pthread_mutex_lock(&deferred.lock);
	n = step == CN_DEFERRED_DONE ? cn_disk_min(n, deferred.n_steps) : n;
	if (n > deferred.n_steps) {
		deferred.steps = realloc(deferred.steps, n);
		cn_disk_require(deferred.steps != NULL, "defer an erase");
		memset(deferred.steps + deferred.n_steps, CN_DEFERRED_DONE, n - deferred.n_steps);
		deferred.n_steps = n;
	}
	for (size_t i = (offset + CN_DEFERRED_LEN - 1) / CN_DEFERRED_LEN; i < n; i++) {
		store_step(i, step | (deferred.steps[i] & STEP_RUNNING));
	}
	pthread_mutex_unlock(&deferred.lock);
}

enum cn_deferred_step cn_deferred_claim(uint64_t *offset, uint64_t end)
{
	uint8_t step = CN_DEFERRED_DONE;

	pthread_mutex_lock(&deferred.lock);
	for (size_t i = *offset / CN_DEFERRED_LEN;
		deferred.n_open != 0 && i < deferred.n_steps && i * CN_DEFERRED_LEN < end; i++) {
		while ((step = deferred.steps[i]) & STEP_RUNNING) {
			pthread_cond_wait(&deferred.step_ended, &deferred.lock);
		}
		if (step != CN_DEFERRED_DONE) {
			store_step(i, STEP_RUNNING);
			*offset = i * CN_DEFERRED_LEN;
			break;
		}
	}
	pthread_mutex_unlock(&deferred.lock);
	return step;
}

uint64_t cn_deferred_claim_trims(uint64_t offset, uint64_t end)
{
	size_t i = offset / CN_DEFERRED_LEN;

	pthread_mutex_lock(&deferred.lock);
	while (i < cn_disk_min(end / CN_DEFERRED_LEN, deferred.n_steps) &&
		deferred.steps[i] == CN_DEFERRED_TRIM) {
		store_step(i++, STEP_RUNNING);
	}
	pthread_mutex_unlock(&deferred.lock);
	return i * CN_DEFERRED_LEN;
}

void cn_deferred_release(uint64_t offset, uint64_t end)
{
	pthread_mutex_lock(&deferred.lock);
	for (size_t i = offset / CN_DEFERRED_LEN; i < end / CN_DEFERRED_LEN; i++) {
		store_step(i, deferred.steps[i] - STEP_RUNNING);
	}
	pthread_cond_broadcast(&deferred.step_ended);
	pthread_mutex_unlock(&deferred.lock);
}

bool cn_deferred_any(void)
{
	return deferred.n_open != 0;
}

uint64_t cn_deferred_next(uint64_t offset, uint64_t end)
{
	size_t idx = offset / CN_DEFERRED_LEN;

	pthread_mutex_lock(&deferred.lock);
	while (offset < end &&
		(idx >= deferred.n_steps || deferred.steps[idx] == CN_DEFERRED_DONE)) {
		offset = ++idx * CN_DEFERRED_LEN;
	}
	pthread_mutex_unlock(&deferred.lock);
	return cn_disk_min(offset, end);
}
