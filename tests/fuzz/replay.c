/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The main function of a fuzz target without libFuzzer: runs every file of a corpus, then N inputs
 * made from them by random changes, the same ones for the same seed. Linked once with each target.
 *
 * usage: replay_TARGET [--mutate N] [--seed S] DIRECTORY
 */
#include "tests/fuzz/fuzz.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Longest input that is read or made [bytes]. */
#define INPUT_MAX (1u << 16)
/* Most files of a corpus. */
#define FILES_MAX 4096u
/* Most changes that are made to one input. */
#define CHANGES_MAX 8u
/* With CORONET_TEST_QUICK=1, the number of mutations is divided by this. */
#define QUICK_DIVISOR 10u

struct input {
	uint8_t *data;
	size_t size;
};

static struct input inputs[FILES_MAX];
static size_t n_inputs;
static uint64_t random_state;

static uint64_t next_random(void)
{
	random_state ^= random_state << 13;
	random_state ^= random_state >> 7;
	random_state ^= random_state << 17;
	return random_state;
}

/* A number below n; 0 for n = 0. */
static size_t below(size_t n)
{
	return n == 0 ? 0 : (size_t)(next_random() % n);
}

static void read_input(const char *path)
{
	static uint8_t buf[INPUT_MAX];
	FILE *f = fopen(path, "rb");

	if (f == NULL) {
		perror(path);
		exit(1);
	}
	size_t size = fread(buf, 1, sizeof buf, f);
	(void)fclose(f); /* only read from */
	struct input *in = &inputs[n_inputs++];
	in->data = malloc(size + 1);
	if (in->data == NULL) {
		abort();
	}
	memcpy(in->data, buf, size);
	in->size = size;
}

static void read_corpus(const char *dir)
{
	char path[PATH_MAX];
	struct dirent **names = NULL;
	int n = scandir(dir, &names, NULL, alphasort);

	for (int i = 0; i < n; i++) {
		if (names[i]->d_name[0] != '.' && n_inputs < FILES_MAX) {
			(void)snprintf(path, sizeof path, "%s/%s", dir, names[i]->d_name);
			read_input(path);
		}
		free(names[i]);
	}
	free(names);
	if (n_inputs == 0) {
		(void)fprintf(stderr, "%s: no corpus\n", dir);
		exit(1);
	}
}

/* Takes a piece of any input to a random place. */
static size_t splice(uint8_t *buf, size_t size)
{
	const struct input *from = &inputs[below(n_inputs)];
	size_t start = below(from->size);
	size_t len = below(from->size - start + 1);
	size_t at = below(size + 1);

	if (size + len > INPUT_MAX) {
		return size;
	}
	memmove(buf + at + len, buf + at, size - at);
	memcpy(buf + at, from->data + start, len);
	return size + len;
}

static size_t change(uint8_t *buf, size_t size)
{
	static const uint8_t special[] = {
		0x00, 0xff, 0x7f, 0x80, '\n', '{', '}', ':', '.', '9', ' '};
	size_t at = below(size);
	size_t len = below(size - at < 16 ? size - at : 16);

	switch (below(5)) {
	case 0:
		if (size != 0) {
			buf[at] ^= (uint8_t)(1u << below(8));
		}
		return size;
	case 1:
		if (size != 0) {
			buf[at] = special[below(sizeof special)];
		}
		return size;
	case 2:
		memmove(buf + at, buf + at + len, size - at - len);
		return size - len;
	case 3:
		return below(4) == 0 ? at : size;
	default:
		return splice(buf, size);
	}
}

static void mutate(unsigned long n)
{
	static uint8_t buf[INPUT_MAX];

	for (unsigned long i = 0; i < n; i++) {
		const struct input *from = &inputs[below(n_inputs)];
		size_t size = from->size;
		memcpy(buf, from->data, size);
		for (size_t k = 1 + below(CHANGES_MAX); k != 0; k--) {
			size = change(buf, size);
		}
		/* a block of its own, so that a sanitizer sees a read past its end */
		uint8_t *copy = malloc(size + (size == 0));
		if (copy == NULL) {
			abort();
		}
		memcpy(copy, buf, size);
		(void)LLVMFuzzerTestOneInput(copy, size); /* always 0 */
		free(copy);
	}
}

int main(int argc, char **argv)
{
	unsigned long n_mutations = 0;
	unsigned long seed = 1;
	int i = 1;

	for (; i + 2 < argc; i += 2) {
		unsigned long v = strtoul(argv[i + 1], NULL, 10);
		if (strcmp(argv[i], "--mutate") == 0) {
			n_mutations = v;
		} else if (strcmp(argv[i], "--seed") == 0) {
			seed = v;
		}
	}
	if (i + 1 != argc) {
		(void)fprintf(stderr, "usage: %s [--mutate N] [--seed S] DIRECTORY\n", argv[0]);
		return 1;
	}
	const char *quick = getenv("CORONET_TEST_QUICK");
	if (quick != NULL && strcmp(quick, "1") == 0) {
		n_mutations /= QUICK_DIVISOR;
	}
	random_state = seed * 0x9e3779b97f4a7c15u + 1;
	read_corpus(argv[i]);
	for (size_t k = 0; k < n_inputs; k++) {
		(void)LLVMFuzzerTestOneInput(inputs[k].data, inputs[k].size); /* always 0 */
	}
	mutate(n_mutations);
	(void)printf("%zu inputs, %lu mutations, seed %lu\n", n_inputs, n_mutations, seed);
	for (size_t k = 0; k < n_inputs; k++) {
		free(inputs[k].data);
	}
	return 0;
}
