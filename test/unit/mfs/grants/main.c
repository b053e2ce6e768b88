/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check_grants: tries every order of events in the model of world.h, within a budget for each
 * scene. Prints TAP. At the first wrong answer it prints the events that lead there, and exits
 * with 1.
 *
 * usage: check_grants [deep]     "deep" allows one more request, and takes minutes
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/array.h"
#include "test/unit/mfs/grants/world.h"

#define DEPTH_MAX 256
#define SEEN_BITS 20

static const struct {
	const char *name;
	enum scene scene;
	struct budget budget; /* requests, changes at home, faults, ticks */
} searches[] = {
	{"a directory", SCENE_DIRECTORY, {2, 2, 0, 0}},
	{"a directory and a failing connection", SCENE_DIRECTORY, {2, 1, 1, 0}},
	{"a job's new file", SCENE_WRITER, {2, 1, 0, 3}},
	{"a job's new file and a failing connection", SCENE_WRITER, {2, 1, 1, 0}},
	{"a file that both sides use", SCENE_READER, {2, 2, 0, 0}},
	{"such a file while time passes", SCENE_READER, {2, 1, 0, 3}},
	{"such a file and a failing connection", SCENE_READER, {2, 1, 1, 0}},
};

struct world w;

static uint64_t *seen; /* hashes of states; 0: a free slot */
static size_t state_count, slot_count;
static const char *path[DEPTH_MAX];

/* Padding may make equal states look different, which only costs time. */
static uint64_t hash_world(void)
{
	uint64_t hash = 0, word;

	for (size_t at = 0; at < sizeof(w); at += sizeof(word)) {
		memcpy(&word, (const char *)&w + at, sizeof(word));
		hash = (hash ^ word) * 0x9e3779b97f4a7c15;
		hash ^= hash >> 29;
	}
	return hash | 1;
}

/* Returns false if the state was seen before. */
static bool visit(void)
{
	const uint64_t hash = hash_world();
	size_t slot = (hash >> 8) % slot_count;

	while (seen[slot] && seen[slot] != hash)
		slot = (slot + 1) % slot_count;
	if (seen[slot])
		return false;
	seen[slot] = hash;
	if (++state_count > slot_count / 4 * 3) {
		printf("Bail out! too many states\n");
		exit(2);
	}
	return true;
}

/* Returns false at a wrong answer. */
static bool search(int depth)
{
	const char *wrong = find_wrong_answer();
	struct world before;

	if (wrong || depth == DEPTH_MAX) {
		for (int n = 0; n < depth; n++)
			printf("#   %s\n", path[n]);
		printf("# %s\n", wrong ? wrong : "the search goes too deep");
		return false;
	}
	memcpy(&before, &w, sizeof(w));
	for (const struct event *e = events; e->name; e++) {
		path[depth] = e->name;
		if (e->happen(e->arg) && visit() && !search(depth + 1))
			return false;
		memcpy(&w, &before, sizeof(w));
	}
	return true;
}

int main(int argc, char **argv)
{
	const uint8_t more = argc > 1;

	slot_count = (size_t)1 << (SEEN_BITS + 5 * more);
	printf("1..%zu\n", ARRAY_SIZE(searches));
	for (size_t n = 0; n < ARRAY_SIZE(searches); n++) {
		struct budget budget = searches[n].budget;
		bool is_right;

		seen = calloc(slot_count, sizeof(*seen));
		if (!seen)
			return 2;
		state_count = 0;
		budget.requests += more;
		world_begin(searches[n].scene, budget);
		is_right = search(0);
		free(seen);
		printf("%s %zu - %s (%zu states)\n", is_right ? "ok" : "not ok", n + 1,
		       searches[n].name, state_count);
		if (!is_right)
			return 1;
	}
	return 0;
}
