/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the options for the queue; see queue_options.h. */
#include "cli/base/queue_options.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/typed_list.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/quantity.h"
#include "common/config/settings.h"
#include "common/files/mount_point.h"
#include "common/job_id.h"
#include "common/number.h"
#include "policy/queue/cards.h"
#include "policy/queue/wish.h"

enum {
	OPT_CPUS = 512,
	OPT_PRIORITY,
	OPT_AFTER,
	OPT_AFTER_ANY,
	OPT_GPUS,
	OPT_TIME_LIMIT,
	OPT_ON_END
};

static const struct argp_option options[] = {
	{NULL, 0, NULL, 0, "Wait for a turn in the queue:", QUEUE_OPTIONS_GROUP},
	{"queue", 'q', NULL, 0, "wait until a node has the job's CPUs and memory free", 0},
	{"cpus", OPT_CPUS, "N", 0, "wait for N free CPUs on one node (default: 1)", 0},
	{"gpus", OPT_GPUS, "[MODEL:]N", 0, "wait for N free GPUs, like 1 or a100:2", 0},
	{"after", OPT_AFTER, "JOBS", 0, "wait until these jobs have succeeded, like 1.17,1.18", 0},
	{"memory", 'm', "SIZE", 0, "memory that the job will need (in MiB, or with K, M, G or T)",
	 0},
	{"time-limit", OPT_TIME_LIMIT, "TIME", 0,
	 "end the job when it has run this long, like 90m or 1:30:00", 0},

	{NULL, 0, NULL, 0, "More on the queue:", QUEUE_OPTIONS_MORE},
	{"priority", OPT_PRIORITY, "N", 0, "from -100 to 100; your highest goes first (default: 0)",
	 0},
	{"after-any", OPT_AFTER_ANY, "JOBS", 0, "wait until these jobs have ended in any way", 0},
	{"on-end", OPT_ON_END, "COMMAND", 0, "run this shell command when the job ends or is lost",
	 0},
	{0},
};

bool queue_priority_parse(const char *text, int32_t *ret)
{
	const bool negative = *text == '-';
	const int64_t n = number_parse(text + (negative || *text == '+'), 0, PRIORITY_MAX);

	if (n < 0)
		return false;
	*ret = (int32_t)(negative ? -n : n);
	return true;
}

uint64_t queue_memory_bytes(const char *text)
{
	double mib;

	return quantity_parse(text, QUANTITY_MIB, 1.0 / 1024, (double)(UINT64_MAX >> 20), &mib)
		       ? (uint64_t)(mib * (1 << 20))
		       : 0;
}

double queue_clock_time_seconds(const char *text)
{
	static const struct {
		const char *separators;
		uint32_t units_s[4];
	} forms[] = {
		{":", {60, 1}},
		{"::", {3600, 60, 1}},
		{"-", {86400, 3600}},
		{"-:", {86400, 3600, 60}},
		{"-::", {86400, 3600, 60, 1}},
	};

	for (size_t f = 0; f < ARRAY_SIZE(forms); f++) {
		const char *p = text;
		double seconds = 0;
		uint64_t n;

		for (size_t i = 0; number_take(&p, 10, &n) && *p == forms[f].separators[i]; i++) {
			seconds += (double)n * forms[f].units_s[i];
			if (!*p++)
				return seconds;
		}
	}
	return 0;
}

uint32_t queue_time_seconds(const char *text)
{
	double seconds;

	if (!quantity_parse(text, QUANTITY_SECONDS, 1, UINT32_MAX, &seconds))
		seconds = queue_clock_time_seconds(text);
	if (seconds < 1 || seconds > UINT32_MAX)
		return 0;
	return (uint32_t)seconds + (seconds > (uint32_t)seconds);
}

static uint32_t parse_time_limit(struct argp_state *state, const char *text)
{
	const uint32_t seconds = queue_time_seconds(text);

	if (!seconds)
		argp_error(state, QUEUE_BAD_TIME, text);
	if (!text[strspn(text, "0123456789 ")])
		argp_failure(state, 0, 0,
			     "the time limit %u means seconds, not minutes as in Slurm; write %us "
			     "or %um",
			     seconds, seconds, seconds);
	return seconds;
}

static uint32_t parse_cpus(struct argp_state *state, const char *text)
{
	const int64_t n = number_parse(text, 1, NEED_CPUS_MAX);

	if (n < 0)
		argp_error(state, "--cpus needs a number from 1 to %u, not '%s'", NEED_CPUS_MAX,
			   text);
	return (uint32_t)n;
}

bool queue_gpus_parse(char *text, Mosix__QueueOptions *m)
{
	char *colon = strrchr(text, ':');
	const int64_t n = number_parse(colon ? colon + 1 : text, 1, CARDS_MAX);

	if (n < 0 || colon == text || (colon && colon - text >= NEED_MODEL_SIZE))
		return false;
	m->has_gpus = true;
	m->gpus = (uint32_t)n;
	m->gpu_model = colon ? text : NULL;
	if (colon)
		*colon = '\0';
	return true;
}

/* An empty list is an error: it comes from a script that has failed to start the earlier job. */
static void parse_after(struct argp_state *state, Mosix__QueueOptions *m, const char *list)
{
	_cleanup_free_ char *copy = strdup(list);
	const size_t before = m->n_after;
	char *rest = copy;

	if (!copy)
		argp_failure(state, argp_err_exit_status, ENOMEM, "--after");
	for (const char *word; (word = typed_list_next(&rest));) {
		if (!*word && (rest || m->n_after > before))
			continue;
		if (m->n_after == QUEUE_OPTIONS_AFTER_MAX)
			argp_error(state, "--after takes %d jobs at most", QUEUE_OPTIONS_AFTER_MAX);
		else if (jobid_parse(word, &m->after[m->n_after++]) < 0)
			argp_error(state, "--after needs job numbers like 1.17, not '%.64s'", word);
	}
}

static void parse_after_any(struct argp_state *state, Mosix__QueueOptions *m, const char *list)
{
	size_t i = m->n_after;

	parse_after(state, m, list);
	for (; i < m->n_after; i++)
		m->after_any[m->n_after_any++] = m->after[i];
}

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct queue_options *o = state->input;
	Mosix__QueueOptions *m = &o->message;

	switch (key) {
	case ARGP_KEY_INIT:
		mosix__queue_options__init(m);
		m->after = o->after;
		m->after_any = o->after_any;
		return 0;
	case 'q':
		o->queue = true;
		return 0;
	case 'm':
		o->memory = queue_memory_bytes(arg);
		if (!o->memory)
			argp_error(state, QUEUE_BAD_MEMORY, arg);
		return 0;
	case OPT_CPUS:
		m->has_cpus = true;
		m->cpus = parse_cpus(state, arg);
		return 0;
	case OPT_PRIORITY:
		m->has_priority = true;
		if (!queue_priority_parse(arg, &m->priority))
			argp_error(state, "--priority needs a number from %d to %d, not '%s'",
				   -PRIORITY_MAX, PRIORITY_MAX, arg);
		return 0;
	case OPT_AFTER:
		parse_after(state, m, arg);
		return 0;
	case OPT_AFTER_ANY:
		parse_after_any(state, m, arg);
		return 0;
	case OPT_GPUS:
		if (!queue_gpus_parse(arg, m))
			argp_error(state,
				   "--gpus needs a number from 1 to %u, perhaps after a model: 1 "
				   "or a100:2",
				   CARDS_MAX);
		return 0;
	case OPT_TIME_LIMIT:
		o->time_limit = parse_time_limit(state, arg);
		return 0;
	case OPT_ON_END:
		o->on_end = arg;
		if (!*arg)
			argp_error(state, "--on-end needs a command");
		return 0;
	case ARGP_KEY_END:
		o->queue |= m->has_cpus || m->has_priority || m->n_after || m->gpus;
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

static const struct argp argp = {.options = options, .parser = parse_option};

const struct argp_child queue_options_children[] = {{.argp = &argp}, {0}};

static void unset_if_equal(const char *name, const char *value)
{
	const char *now = getenv(name);

	if (now && value && !strcmp(now, value))
		(void)unsetenv(name);
}

/* MOSIX_DEFAULTS has a word NAME=VALUE for each variable of others that MOSIX has set. */
static void forget_own_nodes(void)
{
	static const char *const names[] = {"MOSIX_RSH_KEY_FILE", "MOSIX_RSH_NODES",
					    "MOSIX_NODE_FILE", "MOSIX_DEFAULTS"};
	const char *defaults = getenv("MOSIX_DEFAULTS");
	_cleanup_free_ char *copy = defaults ? strdup(defaults) : NULL;

	for (char *rest = copy, *value; (value = strsep(&rest, " "));) {
		const char *name = strsep(&value, "=");

		unset_if_equal(name, value);
	}
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		(void)unsetenv(names[i]);
}

/* A list of cards other than the one that mosixd has set is the user's choice. */
static void forget_own_gpus(void)
{
	const char *text = getenv("MOSIX_GPUS");
	const int64_t count = text ? number_parse(text, 1, CARDS_MAX) : -1;
	char list[3 * CARDS_MAX] = "0";

	if (count < 0)
		return;
	for (int i = 1; i < count; i++)
		snprintf(list + strlen(list), sizeof(list) - strlen(list), ",%d", i);
	unset_if_equal("CUDA_VISIBLE_DEVICES", list);
	unset_if_equal("ROCR_VISIBLE_DEVICES", list);
}

void queue_forget_own_job(void)
{
	static const char *const names[] = {"MOSIX_JOB",      "MOSIX_CPUS",      "MOSIX_MEMORY_MIB",
					    "MOSIX_GPUS",     "MOSIX_ARRAY",     "MOSIX_INDEX",
					    "MOSIX_RESTARTS", "MOSIX_TIME_LIMIT"};

	/* Each job of the queue has both. Elsewhere these names are the user's. */
	if (!getenv("MOSIX_JOB") || !getenv("MOSIX_CPUS"))
		return;
	forget_own_gpus();
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		(void)unsetenv(names[i]);
}

void queue_prepare_environment(const Mosix__QueueOptions *m)
{
	const char *tmpdir = getenv("TMPDIR");
	char word[32];

	if (tmpdir && path_is_within(tmpdir, CONF_SCRATCH_IN_JOB))
		(void)unsetenv("TMPDIR");
	forget_own_nodes();
	if (!m || (!m->nodes && !m->has_cpus) || getenv("OMP_NUM_THREADS"))
		return;
	snprintf(word, sizeof(word), "OMP_NUM_THREADS=%u", m->nodes ? 1 : m->cpus);
	(void)setenv("OMP_NUM_THREADS", word + strlen("OMP_NUM_THREADS="), true);
	(void)setenv("MOSIX_DEFAULTS", word, true);
}
