/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the CPUs that a family may use, and sets the variables of --wide; see wide.h. */
#include "cli/run/wide/wide.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/base/capacity.h"
#include "cli/base/daemon_client.h"
#include "cli/base/node_list.h"
#include "cli/run/wide/own_choice.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/system/kernel_version.h"
#include "job/watcher/deputy_call.h"
#include "job/watcher/wide_variables.h"

#define WIDTH "MOSIX_WIDE"
#define UNLESS "MOSIX_WIDE_UNLESS" /* task_marks, as in WIDE_ADDED */

/* A process is a task of a parallel tool if it has one of these variables, with @part in it. */
static const struct task_mark {
	const char *name, *part;
} task_marks[] = {
	{"PYTEST_XDIST_WORKER", ""},  {"CTEST_INTERACTIVE_DEBUG_MODE", ""},
	{"MESON_TEST_ITERATION", ""}, {"CARGO_MAKEFLAGS", ""},
	{"PARALLEL_SEQ", ""},         {"MAKEFLAGS", "--jobserver"},
};

/* mosix-watcher gives each of these to its tool, and sitecustomize.py gives one to pytest. */
static const struct variable {
	const char *name, *text;
	enum { WORKERS, SHORT_TASKS } number; /* follows @text */
	bool (*has_own_choice)(void);
} variables[] = {
	{"PYTEST_XDIST_AUTO_NUM_WORKERS", "", WORKERS, own_choice_python},
	{"CTEST_PARALLEL_LEVEL", "", WORKERS, NULL},
	{"MESON_NUM_PROCESSES", "", WORKERS, own_choice_meson},
	{"CMAKE_BUILD_PARALLEL_LEVEL", "", SHORT_TASKS, own_choice_cmake},
	{"CARGO_BUILD_JOBS", "", SHORT_TASKS, own_choice_cargo},
	{"GOFLAGS", "-p=", SHORT_TASKS, own_choice_go},
};

struct width {
	unsigned int workers, short_tasks;
};

/* Returns how many of the family's processes can compute on @row at once. */
static uint64_t places_on(const Mosix__NodeRow *row, const Mosix__NodeRow *home,
			  const struct run_opts *o)
{
	const Mosix__Load *load = row->load;

	if (!load)
		return capacity_cpus(row);
	if (!row->self && load->has_classes && !(load->classes >> o->job_class & 1))
		return 0;
	if (!o->on && home && home->load && load->cpu_class != home->load->cpu_class)
		return 0;
	if (o->memory && load->memory_total)
		return MIN(capacity_cpus(row), load->memory_total / o->memory);
	return capacity_cpus(row);
}

static int measure_cluster(const struct run_opts *o, struct width *ret, struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *table = NULL;
	_cleanup_free_ uint32_t *allowed = NULL;
	const Mosix__NodeRow *home;
	uint64_t places = 0;
	size_t count = 0;

	if (client_ask_nodes(&table, e) < 0)
		return RUN_EXIT_CANNOT_RUN;
	if (o->on && node_list_parse(o->on, table, &allowed, &count, e) < 0)
		return RUN_EXIT_FAILED;
	home = node_find_self(table);
	for (size_t i = 0; i < table->n_nodes; i++)
		if (node_list_allows(allowed, count, table->nodes[i]->node))
			places += places_on(table->nodes[i], home, o);
	ret->workers = (unsigned int)MIN(MAX(places, 1), CAPACITY_TASKS_MAX);
	ret->short_tasks = o->memory ? ret->workers : capacity_tasks(places);
	return 0;
}

static int choose_width(const struct run_opts *o, struct width *ret, struct err *e)
{
	const char *text = getenv(WIDTH);
	int64_t n;

	if (text)
		n = number_parse(text, 1, CAPACITY_TASKS_MAX);
	else if (o->queue && o->queue->has_cpus)
		n = MIN(o->queue->cpus, CAPACITY_TASKS_MAX);
	else
		return measure_cluster(o, ret, e);
	if (n < 0) {
		err_set(e, -EINVAL, WIDTH " needs a number from 1 to %u, not '%s'",
			CAPACITY_TASKS_MAX, text);
		return RUN_EXIT_FAILED;
	}
	ret->workers = ret->short_tasks = (unsigned int)n;
	return 0;
}

/* A variable from an outer --wide is not the user's choice. */
static void forget_outer_width(void)
{
	const char *added = getenv(WIDE_ADDED);
	_cleanup_free_ char *copy = added ? strdup(added) : NULL;

	for (char *rest = copy, *value; (value = strsep(&rest, ":"));) {
		const char *name = strsep(&value, "="), *now = getenv(name);

		if (value && now && strcmp(value, now) == 0)
			unsetenv(name);
	}
}

/* Makes @entry the first of the list in the variable @name. */
static int prepend(const char *name, const char *entry)
{
	const char *rest = getenv(name);
	_cleanup_free_ char *list = NULL;

	if (rest && *rest && asprintf(&list, "%s:%s", entry, rest) < 0)
		return -ENOMEM;
	return setenv(name, list ? list : entry, true) < 0 ? -ENOMEM : 0;
}

static int offer(const char *name, const char *text, unsigned int number)
{
	char entry[NAME_MAX];

	snprintf(entry, sizeof(entry), "%s=%s%u", name, text, number);
	return getenv(name) ? 0 : prepend(WIDE_ADDED, entry);
}

/* Skips a mark that we have too, so that a task gets --wide if it asks for that itself. */
static int list_mark(const struct task_mark *m)
{
	const char *value = getenv(m->name);
	char entry[NAME_MAX];

	snprintf(entry, sizeof(entry), "%s=%s", m->name, m->part);
	return value && strstr(value, m->part) ? 0 : prepend(UNLESS, entry);
}

static int set_variables(struct width w)
{
	char count[16];

	unsetenv(WIDE_ADDED);
	unsetenv(UNLESS);
	for (size_t i = 0; i < ARRAY_SIZE(task_marks); i++)
		if (list_mark(&task_marks[i]) < 0)
			return -ENOMEM;
	for (const struct variable *v = variables; v < variables + ARRAY_SIZE(variables); v++)
		if ((!v->has_own_choice || !v->has_own_choice()) &&
		    offer(v->name, v->text, v->number == WORKERS ? w.workers : w.short_tasks) < 0)
			return -ENOMEM;
	snprintf(count, sizeof(count), "%u", w.workers);
	if (offer(WIDTH, "", w.workers) < 0 || setenv(WIDTH, count, false) < 0 ||
	    setenv(WIDE_COUNT, count, true) < 0)
		return -ENOMEM;
	if (kernel_is_at_least(WATCHER_KERNEL_MAJOR, WATCHER_KERNEL_MINOR, 0))
		return 0;
	/* Without a watcher, builds and the pools of Python cannot leave. The forks of R can. */
	return setenv("R_TESTS", WIDE_R_FILE, false) < 0 ? -ENOMEM : 0;
}

int wide_prepare(const struct run_opts *o, struct err *e)
{
	struct width w;
	int status;

	forget_outer_width();
	status = choose_width(o, &w, e);
	if (status)
		return status;
	if (set_variables(w) < 0) {
		err_sys(e, -ENOMEM, "cannot set the variables of --wide");
		return RUN_EXIT_FAILED;
	}
	if (o->verbose)
		fprintf(stderr, "mosix-run: pools of processes get the size %u\n", w.workers);
	return 0;
}
