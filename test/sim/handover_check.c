/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Main program of the hand-over checker. Tries all orders of events with up to three faults, then
 * random walks with more. With --mutants it tests itself: it must detect rules that were broken on
 * purpose. --guest-mutants does that for the guest's table only. --splits checks splits instead of
 * ordinary jobs, and --split-mutants their wrong rules. --starts checks starts. --lives adds
 * the queue, parking and recovery to the moves, and --life-mutants breaks their rules.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "policy/handover/guest_table.h"
#include "policy/handover/table.h"
#include "test/sim/explore.h"
#include "test/sim/life_check.h"
#include "test/sim/mutants.h"
#include "test/sim/split.h"
#include "test/sim/starts.h"

struct scene {
	const char *name;
	uint8_t start; /* node of the job; 0 is home */
	uint8_t until; /* start with a move to @destination in this state; 0 = no move */
	uint8_t destination;
	bool old; /* the first messages of that move will arrive again */
	bool detached;
	struct budget budget;
	size_t limit; /* maximum number of states */
};

#define MANY 150000
#define SPLIT_STATES 400000

static const struct scene scenes[] = {
	{"two moves, no faults", 1, 0, 0, false, false, {.moves = 2}, MANY},
	{"two moves from home, no faults", 0, 0, 0, false, false, {.moves = 2}, MANY},
	{"exit or kill", 1, 0, 0, false, false, {.moves = 1, .ends = 1}, MANY},
	{"one fault", 1, 0, 0, false, false, {.faults = 1, .moves = 1}, 800000},
	{"one fault, from home", 0, 0, 0, false, false, {.faults = 1, .moves = 1}, 800000},
	{"old messages", 1, ARBITER_COMMITTING, 2, true, false, {.faults = 1}, MANY},
	{"old messages, from home", 0, ARBITER_COMMITTING, 1, true, false, {.faults = 1}, MANY},
	{"repeated messages", 1, ARBITER_MOVING, 2, false, false, {.faults = 1, .noise = 1}, MANY},
	{"dumping", 1, ARBITER_MOVING, 2, false, false, {.faults = 2}, MANY},
	{"dumping, to home", 1, ARBITER_MOVING, 0, false, false, {.faults = 2}, MANY},
	{"dumped", 1, ARBITER_DUMPED, 2, false, false, {.faults = 2}, MANY},
	{"restored, to home", 1, ARBITER_READY, 0, false, false, {.faults = 2}, MANY},
	{"dumped, from home", 0, ARBITER_DUMPED, 1, false, false, {.faults = 2}, MANY},
	{"committed", 1, ARBITER_COMMITTING, 2, false, false, {.faults = 3}, MANY},
	{"committed, to home", 1, ARBITER_COMMITTING, 0, false, false, {.faults = 3}, MANY},
	{"committed, from home", 0, ARBITER_COMMITTING, 1, false, false, {.faults = 3}, MANY},
	{"unlocking", 1, ARBITER_UNLOCKING, 0, false, false, {.faults = 3}, MANY},
	{"unlocking, from home", 0, ARBITER_UNLOCKING, 1, false, false, {.faults = 3}, MANY},
	{"unlocking, exit", 1, ARBITER_UNLOCKING, 2, false, true, {.faults = 2, .ends = 1}, MANY},
	{"detached", 1, 0, 0, false, true, {.faults = 1, .moves = 1}, 800000},
	{"detached, exit", 1, 0, 0, false, true, {.faults = 1, .moves = 1, .ends = 1}, MANY},
	{"detached, dumped", 1, ARBITER_DUMPED, 2, false, true, {.faults = 2}, MANY},
	{"detached, committed", 1, ARBITER_COMMITTING, 2, false, true, {.faults = 3}, MANY},
	{"detached, committed, from home",
	 0,
	 ARBITER_COMMITTING,
	 1,
	 false,
	 true,
	 {.faults = 3},
	 MANY},
};

/* Scenes with world.close_up. Their job starts on n2; a move, if there is one, leads to n3. */
static const struct guest_scene {
	const char *name;
	enum guest_state until; /* start with a move or checkpoint in this state */
	bool moves;
	struct budget budget;
} guest_scenes[] = {
	{"checkpoints", GUEST_RUNNING, false, {.faults = 1, .ends = 1, .noise = 1, .saves = 2}},
	{"guest has voted", GUEST_DUMPED, true, {.faults = 2}},
	{"guest has voted, exit or kill", GUEST_DUMPED, true, {.ends = 1, .saves = 1}},
	{"guest moves", GUEST_SEARCHING, true, {.faults = 1, .noise = 1}},
	{"a checkpoint meets a move", GUEST_RUNNING, false, {.moves = 1, .saves = 1}},
	{"checkpoint is dumped", GUEST_SAVED, false, {.faults = 1, .moves = 1, .ends = 1}},
	{"start from a checkpoint",
	 GUEST_LOADING,
	 false,
	 {.faults = 1, .ends = 1, .noise = 1, .saves = 1}},
	{"checkpoint of a family", GUEST_FROZEN, false, {.faults = 1, .ends = 1, .noise = 2}},
};

static const struct split_scene {
	const char *name;
	uint8_t until; /* start with the move in this state; 0 = the job is still starting */
	bool close_up;
	struct budget budget;
} split_scenes[] = {
	{"split, no faults", 0, true, {0}},
	{"split, nearly over", ARBITER_THAWING, false, {.faults = 2, .ends = 1}},
	{"split, aborted after the vote", ARBITER_ABORTING, true, {.faults = 2}},
	{"split, one fault", 0, false, {.faults = 1}},
	{"split, exit or kill", 0, true, {.ends = 1}},
	{"split, and another move", 0, false, {.moves = 1}},
	{"split, each step of the guests", 0, true, {.faults = 1, .noise = 1}},
	{"split, two faults", 0, false, {.faults = 2}},
	{"split, dumped", ARBITER_DUMPED, false, {.faults = 2}},
	{"split, committed", ARBITER_COMMITTING, true, {.faults = 3}},
};

#define SCENES ARRAY_SIZE(scenes)
#define GUEST_SCENES ARRAY_SIZE(guest_scenes)

static struct sim_msg first_message(enum handover_msg msg, uint8_t flags)
{
	return (struct sim_msg){.kind = (uint8_t)msg, .move = 1, .gen = 2, .flags = flags};
}

static struct world scene_root(const struct scene *scene)
{
	struct world w;

	world_init(&w, 0, scene->start, false);
	if (scene->detached)
		world_detach(&w);
	if (scene->until == ARBITER_UNLOCKING)
		w.last_move = 1; /* the job holds locks in moves with even numbers */
	if (scene->until != 0) {
		home_start(&w, scene->destination);
		while (w.arbiter.state != scene->until && act_work(&w))
			;
	}
	if (scene->old) {
		stale_add(&w, scene->destination, false, first_message(HANDOVER_MSG_PREPARE, 0));
		stale_add(&w, scene->start, false, first_message(HANDOVER_MSG_BEGIN, FLAG_SOURCE));
	}
	w.budget = scene->budget;
	return w;
}

static struct world guest_scene_root(const struct guest_scene *scene)
{
	struct world w;
	const struct sim_guest *g = &w.nodes[1].copies[0].guest;

	world_init(&w, 0, 1, scene->until == GUEST_LOADING);
	w.close_up = 1;
	if (scene->moves)
		home_start(&w, 2);
	else if (g->state != scene->until)
		guest_save(&w, 1, 0);
	while (g->state != scene->until && act_work(&w))
		;
	if (g->state != scene->until)
		sim_complain("a scene cannot be set up");
	w.budget = scene->budget;
	return w;
}

static struct world split_scene_root(const struct split_scene *scene)
{
	struct world w;

	split_init(&w);
	w.close_up = scene->close_up;
	while (w.arbiter.state != scene->until && act_work(&w))
		if (scene->until == ARBITER_ABORTING && w.arbiter.state == ARBITER_DUMPED)
			home_event(&w, (struct handover_event){.kind = HANDOVER_ABORT});
	if (w.arbiter.state != scene->until)
		sim_complain("a scene cannot be set up");
	w.budget = scene->budget;
	return w;
}

static bool search_scene(const char *name, const struct world *root, size_t limit)
{
	struct explore found = {0};

	if (!explore_all(root, limit, true, &found))
		return false;
	printf("# %s: %zu states, %zu steps, %zu overflows%s\n", name, found.states, found.steps,
	       found.overflows, found.complete ? ", complete" : "");
	fflush(stdout);
	return true;
}

static bool search_scenes(size_t limit)
{
	for (size_t i = 0; i < GUEST_SCENES; i++) {
		struct world root = guest_scene_root(&guest_scenes[i]);

		if (!search_scene(guest_scenes[i].name, &root, limit ? limit / 2 : MANY))
			return false;
	}
	for (size_t i = 0; i < SCENES; i++) {
		struct world root = scene_root(&scenes[i]);

		if (!search_scene(scenes[i].name, &root, limit ? limit : scenes[i].limit))
			return false;
		if (scenes[i].until != 0 && root.arbiter.state != scenes[i].until)
			sim_complain("a scene cannot be set up");
	}
	return true;
}

static bool run_walks(uint64_t seed, unsigned int count, bool splits, bool verbose)
{
	struct explore found = {0};

	for (unsigned int i = 0; i < count; i++) {
		struct world w;

		if (splits)
			split_init(&w);
		else
			world_init(&w, 0, i % 3 == 0 ? 0 : 1, false);
		w.close_up = i % 7 < 3;
		if (i % 2 && !splits)
			world_detach(&w);
		w.budget = (struct budget){
			.faults = (uint8_t)(1 + i % 10),
			.moves = (uint8_t)(splits ? i % 3 : 1 + i % 6),
			.ends = i % 4 == 0,
			.noise = (uint8_t)(i % 5),
			.saves = (uint8_t)(i % 11 / 2),
		};
		if (!explore_walk(&w, seed + i, verbose, &found)) {
			if (verbose)
				printf("# seed %llu\n", (unsigned long long)(seed + i));
			return false;
		}
	}
	if (verbose)
		printf("# %u walks, %zu steps, %zu overflows\n", count, found.steps,
		       found.overflows);
	return true;
}

/* These rows are for a daemon that breaks the rules, and for a kernel that fails to kill. */
static bool is_beyond_model(const struct guest_row *row)
{
	return row->actions[0] == GUEST_DO_COMPLAIN || row->events == GOT(SURVIVED);
}

/* True if every table row was used. An unused row is dead, or the model lacks an event. */
static bool all_rows_taken(void)
{
	bool all = true;

	for (unsigned int role = 0; role < 3; role++) {
		const struct handover_table *t = handover_table(role);

		for (size_t i = 0; i < t->row_count; i++) {
			if (sim_rows[role][i])
				continue;
			printf("# never taken: %s row %zu\n", t->name, i);
			all = false;
		}
	}
	for (size_t i = 0; i < guest_table()->row_count; i++) {
		if (sim_guest_rows[i] || is_beyond_model(&guest_table()->rows[i]))
			continue;
		printf("# never taken: guest row %zu\n", i);
		all = false;
	}
	return all;
}

static int check_handover(size_t limit, uint64_t seed, unsigned int walk_count)
{
	bool ok = search_scenes(limit) && run_walks(seed, walk_count, false, true);
	/* A search with a state limit need not reach every row. */
	bool all = all_rows_taken() || limit != 0;

	printf("%s 1 - the hand-over violates no invariant\n", ok ? "ok" : "not ok");
	printf("%s 2 - every row of the tables was taken\n", all ? "ok" : "not ok");
	printf("1..2\n");
	return ok && all ? 0 : 1;
}

static int check_splits(size_t limit, uint64_t seed, unsigned int walk_count)
{
	bool ok = true;

	for (size_t i = 0; ok && i < ARRAY_SIZE(split_scenes); i++) {
		struct world root = split_scene_root(&split_scenes[i]);

		ok = search_scene(split_scenes[i].name, &root, limit);
	}
	ok = ok && run_walks(seed, walk_count, true, true);
	printf("%s 1 - splits violate no invariant\n1..1\n", ok ? "ok" : "not ok");
	return ok ? 0 : 1;
}

static bool is_caught_in_split(size_t mutant, size_t limit, bool verbose)
{
	bool caught = false;

	judge_forget();
	for (size_t i = 0; i < ARRAY_SIZE(split_scenes) && !caught; i++) {
		struct world root = split_scene_root(&split_scenes[i]);
		struct explore found = {0};

		mutant_choose(mutant);
		caught = !explore_all(&root, limit, verbose, &found);
		mutant_choose(MUTANT_NONE);
	}
	return caught;
}

/* True if the checker finds a violation when @mutant is active. */
static bool is_caught(size_t mutant, size_t limit, bool verbose)
{
	bool caught = false;

	if (mutant >= mutant_count - SPLIT_FLAWS)
		return is_caught_in_split(mutant, limit, verbose);
	mutant_choose(mutant);
	judge_forget();
	for (size_t i = 0; i < GUEST_SCENES && mutant < guest_mutant_count && !caught; i++) {
		struct world root = guest_scene_root(&guest_scenes[i]);
		struct explore found = {0};

		caught = !explore_all(&root, limit, verbose, &found);
	}
	for (size_t i = 2; i < SCENES && !caught; i++) {
		struct world root = scene_root(&scenes[i]);
		struct explore found = {0};

		caught = !explore_all(&root, limit, verbose, &found);
	}
	if (!caught)
		caught = !run_walks(1, 30000, false, verbose);
	mutant_choose(MUTANT_NONE);
	return caught;
}

static int check_mutants(size_t first, size_t end, size_t only, size_t limit)
{
	int r = 0;

	for (size_t i = first; i < end; i++) {
		if (only != MUTANT_NONE && only != i)
			continue;
		sim_violation = NULL;
		if (!is_caught(i, limit, only == i))
			r = 1;
		printf("%s %zu - %s%s%s\n", sim_violation ? "ok" : "not ok", i - first + 1,
		       mutant_name(i), sim_violation ? ": " : "",
		       sim_violation ? sim_violation : "");
		fflush(stdout);
	}
	printf("1..%zu\n", end - first);
	return r;
}

int main(int argc, char **argv)
{
	size_t limit = 0, only = MUTANT_NONE;
	unsigned int walk_count = 4000;
	uint64_t seed = 1;
	size_t first = 0, mutants = 0;
	bool splits = false, lives = false;

	for (int i = 1; i < argc; i++) {
		const char *value = strchr(argv[i], '=');
		unsigned long long number = value ? strtoull(value + 1, NULL, 10) : 0;

		if (!strncmp(argv[i], "--states=", 9))
			limit = number;
		else if (!strncmp(argv[i], "--walks=", 8))
			walk_count = (unsigned int)number;
		else if (!strncmp(argv[i], "--seed=", 7))
			seed = number;
		else if (!strncmp(argv[i], "--mutant=", 9))
			mutants = mutant_count, only = number - 1;
		else if (!strcmp(argv[i], "--mutants"))
			mutants = mutant_count;
		else if (!strcmp(argv[i], "--guest-mutants"))
			mutants = guest_mutant_count;
		else if (!strcmp(argv[i], "--split-mutants"))
			mutants = mutant_count, first = mutant_count - SPLIT_FLAWS;
		else if (!strcmp(argv[i], "--splits"))
			splits = true;
		else if (!strcmp(argv[i], "--lives"))
			lives = true;
		else if (!strcmp(argv[i], "--life-mutants"))
			return life_check_mutants();
		else if (!strcmp(argv[i], "--starts"))
			return starts_check();
		else
			return fprintf(stderr,
				       "usage: %s [--states=N] [--walks=N] [--seed=N] "
				       "[--splits | --starts | --mutants | --guest-mutants | "
				       "--split-mutants | --lives | --life-mutants | --mutant=N]\n",
				       argv[0]),
			       2;
	}
	if (lives)
		return life_check(limit, seed, walk_count);
	if (splits)
		return check_splits(limit ? limit : SPLIT_STATES, seed, walk_count);
	return mutants ? check_mutants(first, mutants, only, limit ? limit : 60000)
		       : check_handover(limit, seed, walk_count);
}
