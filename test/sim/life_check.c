/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The scenes of a job's life, and the bugs that they must reveal; see life_check.h. */
#include "test/sim/life_check.h"

#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "policy/life/table.h"
#include "test/sim/explore.h"
#include "test/sim/life.h"

#define STATES 150000
#define MUTANT_STATES 60000

enum { QUEUED = 1, DETACHED = 2, RECOVERS = 4, PARKS = 8, RETURNS = 16, ARRIVES = 32 };

/*
 * The job runs on n2, unless it is queued. With PARKS it has just been saved there. With
 * RETURNS it has voted for a move to n3, and n2 was then declared dead and has come back.
 * With ARRIVES it runs on n3, but n2 has not finished that move.
 */
static const struct scene {
	const char *name;
	unsigned int kind;
	enum life_state until; /* start in this state; 0 = at once */
	struct budget budget;
} scenes[] = {
	{"queue, with a deputy", QUEUED, 0, {.faults = 1, .ends = 1, .noise = 1}},
	{"queue", QUEUED | DETACHED, 0, {.faults = 2}},
	{"queue, exit or kill", QUEUED | DETACHED, 0, {.faults = 1, .ends = 1, .noise = 1}},
	{"parking", PARKS | DETACHED, 0, {.faults = 1, .ends = 1}},
	{"resume", PARKS, LIFE_RESUMING, {.faults = 2}},
	{"resume, detached", PARKS | DETACHED, LIFE_RESUMING, {.faults = 2}},
	{"resume, exit or kill", PARKS | DETACHED, LIFE_RESUMING, {.faults = 2, .ends = 1}},
	{"recovery", RECOVERS | DETACHED, 0, {.faults = 2, .ends = 1}},
	{"recovery, three faults", RECOVERS | DETACHED, 0, {.faults = 3}},
	{"recovery of a resume", RECOVERS | PARKS | DETACHED, LIFE_RESUMING, {.faults = 2}},
	{"a parking meets a move", DETACHED, 0, {.faults = 1, .moves = 1, .saves = 1}},
	{"a move meets a recovery", RECOVERS | DETACHED, 0, {.faults = 2, .moves = 1}},
	{"recovery of a source that returns", RECOVERS | DETACHED | RETURNS, 0, {.faults = 1}},
	{"recovery under an arbiter", RECOVERS | DETACHED | ARRIVES, 0, {.faults = 2}},
	{"a move meets a kill", DETACHED, 0, {.moves = 1, .ends = 1}},
	{"queue, move and parking", QUEUED | DETACHED, 0, {.faults = 1, .moves = 1, .saves = 1}},
};

static void lose_source_for_a_while(struct world *w)
{
	static const struct act acts[] = {{ACT_CUT, 1, 0},     {ACT_DETECT_HOME, 1, 0},
					  {ACT_DEAD, 1, 0},    {ACT_DETECT_NODE, 1, 0},
					  {ACT_CONNECT, 1, 0}, {ACT_RENEW, 1, 0}};

	home_start(w, 2);
	while (w->arbiter.state != ARBITER_DUMPED && act_work(w))
		;
	w->budget.faults = 2;
	for (size_t i = 0; i < ARRAY_SIZE(acts); i++)
		if (!act_do(w, acts[i]))
			sim_complain("a scene cannot be set up");
}

static void arrive(struct world *w)
{
	home_start(w, 2);
	while (w->arbiter.state != ARBITER_COMMITTING && act_work(w))
		;
	w->budget.faults = 1;
	act_do(w, (struct act){ACT_CUT, 1, 0});
	act_do(w, (struct act){ACT_TO_NODE, 2, 0});
	act_do(w, (struct act){ACT_COMMAND, 2, 0});
	act_do(w, (struct act){ACT_WORD, 2, 0});
	act_do(w, (struct act){ACT_TO_HOME, 2, 0});
	if (w->arbiter.state != ARBITER_KILLING)
		sim_complain("a scene cannot be set up");
}

static struct world root_of(const struct scene *scene)
{
	struct world w;

	world_init(&w, 0, 1, false);
	w.life.is_on = 1;
	w.life.recovers = (scene->kind & RECOVERS) != 0;
	if (scene->kind & QUEUED)
		life_enqueue(&w);
	if (scene->kind & DETACHED)
		world_detach(&w);
	if (scene->kind & RETURNS)
		lose_source_for_a_while(&w);
	if (scene->kind & ARRIVES)
		arrive(&w);
	w.budget.saves = 1;
	if (scene->kind & PARKS)
		guest_park(&w, 1, 0);
	/* Left to itself, the job would resume at home. */
	for (int i = 0; scene->until && w.life.state != scene->until && i < 100; i++)
		if (!act_do(&w, (struct act){ACT_RESUME, 2, 0}))
			act_work(&w);
	w.budget = scene->budget;
	return w;
}

static bool search_scenes(size_t limit, bool verbose)
{
	for (const struct scene *s = scenes; s < scenes + ARRAY_SIZE(scenes); s++) {
		const struct world root = root_of(s);
		struct explore found = {0};

		if (!explore_all(&root, limit, verbose, &found))
			return false;
		if (verbose)
			printf("# %s: %zu states, %zu steps, %zu overflows%s\n", s->name,
			       found.states, found.steps, found.overflows,
			       found.complete ? ", complete" : "");
	}
	return true;
}

static bool run_walks(uint64_t seed, unsigned int count, bool verbose)
{
	static const unsigned int kinds[] = {
		0,    QUEUED, DETACHED, QUEUED | DETACHED, RECOVERS | DETACHED, PARKS | DETACHED,
		PARKS};
	struct explore found = {0};

	for (unsigned int i = 0; i < count; i++) {
		const struct scene scene = {.kind = kinds[i % ARRAY_SIZE(kinds)],
					    .budget = {.faults = (uint8_t)(1 + i % 5),
						       .moves = (uint8_t)(i % 3),
						       .ends = i % 4 == 0,
						       .noise = (uint8_t)(i % 2),
						       .saves = (uint8_t)(i % 11 / 4)}};
		const struct world root = root_of(&scene);

		if (!explore_walk(&root, seed + i, verbose, &found))
			return false;
	}
	if (verbose)
		printf("# %u walks, %zu steps, %zu overflows\n", count, found.steps,
		       found.overflows);
	return true;
}

/* The model has one job, so no family. Its deputy never leaves, and its records get written. */
static bool is_beyond_model(const struct life_row *row)
{
	const uint64_t facts = IF(MAY_RERUN) | IF(CHILD) | IF(FAMILY_WAITS) | IF(FAMILY_LINGERS) |
			       IF(KNOWS_JOURNAL);

	return row->guard & facts || row->events == UPON(CHILD_LOST) ||
	       (row->events & (UPON(GRANTED) | UPON(DEPUTY_ASKS)) && row->next != LIFE_TRYING &&
		!(row->states & WHILE(CALLED)));
}

static bool all_rows_taken(void)
{
	bool all = true;

	for (size_t i = 0; i < life_table()->row_count; i++) {
		if (sim_life_rows[i] || is_beyond_model(&life_table()->rows[i]))
			continue;
		printf("# never taken: row %zu, which leads to %s\n", i,
		       life_table()->rows[i].next == LIFE_SAME
			       ? "the same state"
			       : life_state_name(life_table()->rows[i].next));
		all = false;
	}
	return all;
}

int life_check(size_t limit, uint64_t seed, unsigned int walk_count)
{
	const bool ok =
		search_scenes(limit ? limit : STATES, true) && run_walks(seed, walk_count, true);
	const bool all = !ok || limit || all_rows_taken();

	printf("%s 1 - the life of a job violates no invariant\n", ok ? "ok" : "not ok");
	printf("%s 2 - every row of its table was taken\n1..2\n", all ? "ok" : "not ok");
	return ok && all ? 0 : 1;
}

/* ------------------------------------------------------------------------------- mutants */

#define ROW LIFE_ROW
#define RESUMES (WHILE(RESUMING) | WHILE(RESUME_DOUBTED))

/* Each is a wrong row, which comes before all others. */
static const struct {
	const char *name;
	struct life_row row;
} mutants[] = {
	{"a called job starts although its user has held it back",
	 ROW(WHILE(CALLED), UPON(DEPUTY_ASKS), ALWAYS, TRYING, THEN(NOTHING))},
	{"a new daemon queues a job that has a try",
	 ROW(WHILE(SUBMITTED), UPON(TRY_FOUND), ALWAYS, QUEUED, THEN(NOTHING))},
	{"a queued job starts before its record is on disk",
	 ROW(WHILE(STARTING), UPON(BEGIN), ALWAYS, SAME, THEN(SEND_START))},
	{"home acknowledges an end before it is on disk",
	 ROW(WHILE(ENDED), UPON(REPORT), ALWAYS, SAME, THEN(ACK))},
	{"home removes a job under its arbiter",
	 ROW(WHILE(ENDED), UPON(RELEASE) | UPON(STORED), ALWAYS, GONE, THEN(REMOVE))},
	{"home forgets a kill that came during a move",
	 ROW(WHILE(MOVING) | WHILE(RUNNING), UPON(MOVE_SETTLED) | UPON(MOVE_OVER), ALWAYS, RUNNING,
	     THEN(CATCH_UP))},
	{"home does not repeat a kill when the link is back",
	 ROW(WHILE(RUNNING), UPON(CONTACT), ALWAYS, SAME, THEN(CATCH_UP))},
	{"home acknowledges a parking before it is on disk",
	 ROW(WHILE(PARKED_UNSAFE), UPON(REPORT), ALWAYS, SAME, THEN(ACK))},
	{"a parking counts as safe without the disk",
	 ROW(WHILE(PARKED_UNSAFE), UPON(STORED), ALWAYS, PARKED, THEN(CONFIRM_PARKING),
	     THEN(ACK_SAVED_COPY))},
	{"a parking in a move counts as the job's end",
	 ROW(WHILE(MOVING), UPON(SAVED), ALWAYS, SAME, THEN(AS_LOST))},
	{"a cut link counts as a resume that has failed",
	 ROW(WHILE(RESUMING), UPON(LINK_LOST), ALWAYS, RESUME_FAILED, THEN(NOTE_TROUBLE),
	     THEN(TAKE_BACK))},
	{"a lost copy counts as one that has not run",
	 ROW(RESUMES, UPON(LOST), ALWAYS, RESUME_FAILED, THEN(NOTE_TROUBLE), THEN(TAKE_BACK))},
	{"home gives up a resuming job without looking for its image",
	 ROW(RESUMES, UPON(LOST), ALWAYS, RUNNING, THEN(UNPARK_FAILED), THEN(AS_LOST))},
	{"home gives up a resume that is only in doubt",
	 ROW(WHILE(RESUME_DOUBTED), UPON(IMAGE_GONE), ALWAYS, RUNNING, THEN(UNPARK_FAILED),
	     THEN(AS_LOST))},
	{"a new daemon forgets that the job is resuming",
	 ROW(WHILE(RUNNING), UPON(RESTARTED), IF(HAS_IMAGE) | IF(HAS_NODE), PARKED,
	     THEN(ACK_SAVED_COPY))},
	{"a kill does not reach a parked job",
	 ROW(WHILE(PARKED), UPON(FATAL_SIGNAL), ALWAYS, SAME, THEN(NOTHING))},
	{"home takes a parked job for lost after a reboot",
	 ROW(WHILE(RUNNING), UPON(REBOOTED), ALWAYS, SOUGHT, THEN(BEGIN_SEARCH))},
	{"home restores a job while its old copy has a lease",
	 ROW(WHILE(RECOVERING), UPON(TICK), UNLESS(KILLED) | UNLESS(HAS_ARBITER), SAME,
	     THEN(CHOOSE_NODE))},
	{"home restores a job before the disk names the new copy",
	 ROW(WHILE(RECOVERING), UPON(PLACED), ALWAYS, RUNNING, THEN(RECORD_RESTORE),
	     THEN(SEND_RESTORE))},
	{"home restores a job that its user has killed",
	 ROW(WHILE(RECOVERING), UPON(TICK), UNLESS(LEASED) | UNLESS(HAS_ARBITER), SAME,
	     THEN(CHOOSE_NODE))},
	{"home does not recover a job that is lost in a move",
	 ROW(WHILE(MOVING), UPON(LOST), ALWAYS, ENDED, THEN(END))},
	{"home does not recover a job that it misses after a reboot",
	 ROW(WHILE(SOUGHT), UPON(LOST), ALWAYS, ENDED, THEN(END_SEARCH), THEN(END))},
};

static struct life_row broken_rows[ARRAY_SIZE(sim_life_rows)];
static struct life_table broken; /* has no rows unless a mutant is active */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
const struct life_table *__real_life_table(void);
const struct life_table *__wrap_life_table(void);

const struct life_table *__wrap_life_table(void)
{
	return broken.rows ? &broken : __real_life_table();
}

static void plant(const struct life_row *row)
{
	broken = *__real_life_table();
	broken_rows[0] = *row;
	memcpy(broken_rows + 1, broken.rows, broken.row_count * sizeof(*row));
	broken.rows = broken_rows;
	broken.row_count++;
}
/* NOLINTEND(bugprone-reserved-identifier) */

int life_check_mutants(void)
{
	int r = 0;

	for (size_t i = 0; i < ARRAY_SIZE(mutants); i++) {
		plant(&mutants[i].row);
		sim_violation = NULL;
		judge_forget();
		/* Most bugs show early in some scene, so no scene is searched deeply at first. */
		for (size_t limit = MUTANT_STATES / 64; limit <= MUTANT_STATES && !sim_violation;
		     limit *= 4)
			search_scenes(limit, false);
		printf("%s %zu - %s: %s\n", sim_violation ? "ok" : "not ok", i + 1, mutants[i].name,
		       sim_violation ? sim_violation : "not found");
		r |= !sim_violation;
	}
	printf("1..%zu\n", ARRAY_SIZE(mutants));
	return r;
}
