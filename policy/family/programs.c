/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sorts programs by name, and keeps the means of their runs; see programs.h. */
#include "policy/family/programs.h"

#include <string.h>
#include <sys/param.h>

#include "common/hash.h"
#include "common/word_list.h"

/* A start elsewhere costs home about 20 ms, and samples miss the last part of a run. */
#define HEAVY_MS 50
#define TINY_MS 5
#define TINY_RUNS 4
#define MEAN_RUNS 16
#define GAIN_MAX_MS 2000    /* so that one long run does not send a hundred short ones */
#define BYTES_PER_MS 200000 /* that home can serve */
#define NAME_LENGTH_MAX 63
#define SPLIT_PROGRAM_MS 250 /* for a process that has had its chance at execve() */
#define MOVED_BYTES_PER_MS (1 << 20)
#define DEPUTY_CALL_MS 2 /* of CPU time that pay for a call through the deputy */
#define OTHER_CALLS 16   /* on sockets and files cost as much as one on a pool's pipes */
#define NEAR_CALLS_PER_MS 20
#define IMPORTS_MS 1000
#define QUEUE_SEMAPHORES 3
#define STAY_MS INT64_C(3000)
#define REPEATS_MAX 4    /* each makes a stay four times as long */
#define FORGIVE_MS 60000 /* without a pull, for each repeat */

static const char *const known[] = {
	"cc",         "c++",    "gcc",   "g++",  "gfortran", "clang",   "clang++",
	"clang-tidy", "flang",  "rustc", "xz",   "lzma",     "bzip",    "gzip",
	"zopfli",     "brotli", "lame",  "flac", "oggenc",   "optipng", NULL};
static const char *const shells[] = {"sh", "dash", "bash", "ksh", "zsh", "busybox", NULL};
static const char *const interpreters[] = {"python", "pypy",  "perl",  "ruby", "node",    "php",
					   "lua",    "julia", "java",  "R",    "Rscript", "awk",
					   "gawk",   "mawk",  "tclsh", NULL};
static const char *const starters[] = {
	"make",   "gmake",     "ninja",    "cmake",   "ctest", "meson",   "cargo",
	"go",     "xargs",     "parallel", "find",    "env",   "nice",    "ionice",
	"nohup",  "setsid",    "stdbuf",   "taskset", "time",  "timeout", "flock",
	"ccache", "configure", "gdb",      "strace",  "perf",  "ssh",     "tmux",
	"screen", "script",    "ps",       "top",     "htop",  "watch",   NULL};

enum program_kind program_kind_of(const char *name)
{
	char word[NAME_LENGTH_MAX + 1] = "";
	size_t len = strnlen(name, NAME_LENGTH_MAX);
	const char *tool;

	if (strncmp(name, "mosix", strlen("mosix")) == 0)
		return PROGRAM_OURS;
	/* Take the version off "python3.13", and the target too off "x86_64-linux-gnu-gcc-14". */
	while (len && strchr("0123456789.-", name[len - 1]))
		len--;
	memcpy(word, name, len);
	tool = strrchr(word, '-');
	if (word_list_has(known, word) || (tool && word_list_has(known, tool + 1)))
		return PROGRAM_KNOWN;
	if (word_list_has(shells, word) || word_list_has(interpreters, word))
		return PROGRAM_INTERPRETER;
	return word_list_has(starters, word) ? PROGRAM_STARTER : PROGRAM_PLAIN;
}

/* Build tools begin with such questions. Their first real work must not count as just as short. */
static bool is_query(const char *args, size_t len)
{
	static const char *const options[] = {
		"--version", "-vV", "-dumpversion", "-dumpmachine", "--print", "-print-", NULL};

	for (size_t at = strnlen(args, len) + 1, n; at < len; at += n + 1) {
		n = strnlen(args + at, len - at);
		if (at + n < len && word_list_has_prefix_of(options, args + at))
			return true;
	}
	return false;
}

/* Other programs may mean anything by those options, unless one is their only argument. */
static bool asks_only_for_version(const char *args, size_t len)
{
	static const char *const options[] = {"--version", "-version", "-V", NULL};
	const size_t at = strnlen(args, len) + 1;

	return at < len && at + strnlen(args + at, len - at) + 1 == len &&
	       word_list_has_prefix_of(options, args + at);
}

/* Such a script has its turn when env executes Python, which only then can get mosix-far.so. */
static bool is_search_for_python(const char *args, size_t len)
{
	static const char start[] = "/usr/bin/env\0python";

	return len >= sizeof(start) && memcmp(args, start, sizeof(start) - 1) == 0;
}

uint64_t program_key(const char *path, enum program_kind kind, const char *args, size_t len)
{
	const uint64_t key = hash_more(HASH_START, path, strlen(path) + 1);

	if ((kind == PROGRAM_KNOWN && is_query(args, len)) || asks_only_for_version(args, len) ||
	    is_search_for_python(args, len))
		return 0;
	if (kind != PROGRAM_INTERPRETER)
		return key;
	for (size_t at = strnlen(args, len) + 1, n; at < len; at += n + 1) {
		const char *arg = args + at;

		n = strnlen(arg, len - at);
		if (!n || *arg != '-' ||
		    (n > strlen("--file=") && !memcmp(arg, "--file=", strlen("--file="))))
			return hash_more(key, arg, n);
		/* "-c" and "-ec" begin a command, and "-" reads one. */
		if (n == 1 || (arg[1] != '-' && arg[n - 1] == 'c'))
			break;
	}
	return 0;
}

bool program_is_pool_worker(const char *args, size_t len)
{
	static const char module[] = "-m\0joblib.externals.loky.backend.popen_loky_posix";
	const size_t at = strnlen(args, len) + 1;

	return at + sizeof(module) <= len && memcmp(args + at, module, sizeof(module)) == 0;
}

bool program_is_inline_code(const char *path, const char *args, size_t len)
{
	return program_kind_of(basename(path)) == PROGRAM_INTERPRETER &&
	       !word_list_has_prefix_of(shells, basename(path)) &&
	       !program_key(path, PROGRAM_INTERPRETER, args, len) &&
	       memmem(args, len, "\0-c", sizeof("\0-c"));
}

bool program_worker_leaves_early(unsigned int parent_semaphores, uint64_t parent_cpu_ms)
{
	const bool has_queue_for_each = parent_semaphores >= (PROGRAM_CROWD + 1) * QUEUE_SEMAPHORES;

	return !parent_semaphores || has_queue_for_each || parent_cpu_ms >= IMPORTS_MS;
}

uint64_t program_kin_key(const char *path, enum program_kind kind, uint64_t starter)
{
	static const char *const of_system[] = {"/usr/", "/bin/", "/sbin/", NULL};

	if (kind == PROGRAM_INTERPRETER)
		return hash_more(starter, path, strlen(path));
	return kind == PROGRAM_PLAIN && !word_list_has_prefix_of(of_system, path) ? starter : 0;
}

static uint32_t gain_of(const struct program_run *run)
{
	const uint64_t cost_ms = run->bytes / BYTES_PER_MS;

	return run->cpu_ms > 2 * cost_ms ? (uint32_t)MIN(run->cpu_ms - cost_ms, GAIN_MAX_MS) : 0;
}

bool program_run_is_worth_sending(const struct program_run *run)
{
	return !run->needs_home && gain_of(run) >= HEAVY_MS;
}

bool program_is_too_chatty(uint64_t calls, uint64_t cpu_ms)
{
	return calls * DEPUTY_CALL_MS > cpu_ms;
}

/* Counts the calls twice, so that a process does not leave only to come back. */
static bool might_come_back(const struct program_worker *w)
{
	return program_is_too_chatty(2 * w->recent_calls, w->recent.cpu_ms);
}

/*
 * The kernel does not count send() and recv(), but an exchange makes the child wait, or lose its
 * CPU to the partner. The scheduler alone takes that away less than once a millisecond.
 */
bool program_is_quiet(const struct program_talk *t)
{
	const uint64_t preempted = t->switches - MIN(t->switches, t->run.cpu_ms);
	const uint64_t exchanges = MAX(t->waits, preempted);

	if (t->has_partner && program_is_too_chatty(2 * MAX(t->calls, exchanges), t->run.cpu_ms))
		return false;
	return t->calls <= NEAR_CALLS_PER_MS * t->run.cpu_ms && gain_of(&t->run);
}

int64_t program_stay_ms(unsigned int repeats)
{
	return STAY_MS << 2 * MIN(repeats, REPEATS_MAX);
}

unsigned int program_count_repeats(unsigned int repeats, int64_t free_ms)
{
	const int64_t left = repeats + 1 - MAX(free_ms, 0) / FORGIVE_MS;

	return left < 0 ? 0 : (unsigned int)MIN(left, REPEATS_MAX);
}

/* For each task, a pool's worker reads twice and writes once, under two locks. */
void program_worker_note_posts(struct program_worker *w, uint64_t posts, uint64_t cpu_ms)
{
	const uint64_t for_pool = 3 * posts * w->recent.cpu_ms / (2 * MAX(cpu_ms, 1));

	w->other_calls = w->recent_calls - MIN(for_pool, w->recent_calls);
}

static bool has_small_tasks(const struct program_worker *w)
{
	struct program_worker weighed = *w;

	weighed.recent_calls -=
		MIN(w->other_calls, w->recent_calls) * (OTHER_CALLS - 1) / OTHER_CALLS;
	return w->has_semaphores && might_come_back(&weighed);
}

bool program_worker_is_loading(const struct program_worker *w)
{
	if (w->is_fork)
		return false;
	return w->cpu_ms < PROGRAM_WINDOW_MS ||
	       (w->is_python && w->cpu_ms < IMPORTS_MS && might_come_back(w));
}

/*
 * The workers of a pool are alike, so each vouches for the others. Otherwise all of a large pool
 * would have to take their turns at home before the first could leave.
 */
static uint64_t proven_ms(const struct program_worker *w)
{
	return w->is_fork || w->has_semaphores ? w->cpu_ms * MAX((w->rivals + 1ull) / 2, 1)
					       : w->cpu_ms;
}

bool program_worker_is_worth_splitting(const struct program_worker *w)
{
	const uint64_t least_ms =
		w->is_fork || w->has_semaphores ? PROGRAM_WINDOW_MS : SPLIT_PROGRAM_MS;

	if (has_small_tasks(w))
		return false;
	return proven_ms(w) >= MAX(least_ms, w->memory_bytes / MOVED_BYTES_PER_MS) &&
	       w->recent_calls <= NEAR_CALLS_PER_MS * w->recent.cpu_ms && gain_of(&w->recent);
}

/* Returns the place of @key in @set, or else that of the oldest record. */
static size_t find_way(const struct program_record *set, uint64_t key)
{
	size_t way = 0;

	while (way < PROGRAM_HISTORY_WAYS - 1 && set[way].key != key)
		way++;
	return way;
}

void program_history_note(struct program_history *h, uint64_t key, const struct program_run *run)
{
	struct program_record *set = h->sets[key % PROGRAM_HISTORY_SETS];
	const size_t way = find_way(set, key);
	struct program_record r =
		set[way].key == key ? set[way] : (struct program_record){.key = key};

	r.runs = MIN(r.runs + 1, MEAN_RUNS);
	r.gain_ms = (r.gain_ms * (r.runs - 1u) + gain_of(run)) / r.runs;
	if (run->needs_home)
		r.home_runs = MEAN_RUNS;
	else if (r.home_runs)
		r.home_runs--;
	memmove(set + 1, set, way * sizeof(*set));
	set[0] = r;
}

enum program_advice program_history_ask(const struct program_history *h, uint64_t key)
{
	const struct program_record *set = h->sets[key % PROGRAM_HISTORY_SETS];
	const struct program_record r = set[find_way(set, key)];

	if (r.key != key || !r.runs)
		return PROGRAM_UNKNOWN;
	if (r.home_runs)
		return PROGRAM_BOUND;
	if (r.gain_ms >= HEAVY_MS)
		return PROGRAM_HEAVY;
	return r.gain_ms < TINY_MS && r.runs >= TINY_RUNS ? PROGRAM_TINY : PROGRAM_LIGHT;
}

bool program_history_is_short(const struct program_history *h, uint64_t key)
{
	const struct program_record *set = h->sets[key % PROGRAM_HISTORY_SETS];
	const struct program_record r = set[find_way(set, key)];

	return r.key != key || r.runs < MEAN_RUNS;
}

bool program_crowd_is_worth_joining(const struct program_crowd *c, enum program_advice of_kin,
				    bool is_stage)
{
	if (of_kin == PROGRAM_BOUND ||
	    c->busy + (of_kin == PROGRAM_HEAVY ? c->away : 0) < PROGRAM_CROWD)
		return false;
	if (of_kin == PROGRAM_LIGHT || of_kin == PROGRAM_TINY)
		return gain_of(&c->used) >= HEAVY_MS * c->busy;
	return !is_stage || gain_of(&c->used) >= HEAVY_MS / 2;
}
