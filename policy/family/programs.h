/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which programs are worth another node when a process of a family executes them
 * (doc/families.md): by their names at first, and then by what their earlier runs have shown.
 */
#ifndef MOSIX_POLICY_FAMILY_PROGRAMS_H
#define MOSIX_POLICY_FAMILY_PROGRAMS_H

#include <stddef.h>
#include <stdint.h>

enum program_kind {
	PROGRAM_PLAIN,
	PROGRAM_KNOWN,       /* it computes and keeps to itself, as a compiler does */
	PROGRAM_INTERPRETER, /* its script says what it does */
	PROGRAM_STARTER,     /* it starts other programs, and those may leave instead */
	PROGRAM_OURS,        /* a command of MOSIX */
};

/* @name has no directory. */
enum program_kind program_kind_of(const char *name);
/*
 * Returns the key of the program at @path in a history. @args holds its arguments, each ended by a
 * NUL. Returns 0 for a run that says nothing about others: that of an interpreter without a script,
 * of a program that only describes itself, or of env(1) in front of a Python script.
 */
uint64_t program_key(const char *path, enum program_kind kind, const char *args, size_t len);
/*
 * True if @args start a worker of joblib. It imports for a long time before a split could take it,
 * and joblib joins tiny tasks into batches. So it is worth another node from its start.
 */
bool program_is_pool_worker(const char *args, size_t len);

/* True if @args give an interpreter other than a shell its code with -c, as pools start workers. */
bool program_is_inline_code(const char *path, const char *args, size_t len);
/*
 * True if such a worker should leave before anybody knows the size of its tasks. Those that share
 * one queue may get tiny ones, and so wait for a split, unless they repeat long imports of their
 * parent.
 */
bool program_worker_leaves_early(unsigned int parent_semaphores, uint64_t parent_cpu_ms);
/*
 * A test runner starts many scripts or programs once each, so none ever has a history. They are
 * *kin*, and have a common key besides their own. Returns that key for what the parent with the
 * hash
 * @starter executes, or 0 for the system's tools, which have nothing in common.
 */
uint64_t program_kin_key(const char *path, enum program_kind kind, uint64_t starter);

/* This record sums what a run and all its descendants have used so far. */
struct program_run {
	uint64_t cpu_ms;
	uint64_t bytes;  /* that would cross the network */
	bool needs_home; /* it has run processes side by side, or has been pulled */
};

bool program_run_is_worth_sending(const struct program_run *run);

/* A running process. */
struct program_worker {
	uint64_t cpu_ms, memory_bytes;
	bool is_fork;              /* it has executed no program, so it had no earlier way out */
	bool is_python;            /* as far as a look at its ties has shown */
	bool has_semaphores;       /* so each of its reads and writes would wait for home */
	struct program_run recent; /* its last window of CPU time */
	uint64_t recent_calls;     /* of read() and write() */
	uint64_t other_calls;      /* those of them that its posts of semaphores do not explain */
	uint32_t rivals;           /* other busy processes of its root */
};

#define PROGRAM_FIRST_WINDOW_MS 20
#define PROGRAM_WINDOW_MS 80

/* Sets w->other_calls. The worker has lately made @posts in @cpu_ms. */
void program_worker_note_posts(struct program_worker *w, uint64_t posts, uint64_t cpu_ms);
/* True while a new program may still import. Semaphores that it opens next would abort a split. */
bool program_worker_is_loading(const struct program_worker *w);
/* A process is taken to run as long again as it has run, which must pay for its move. */
bool program_worker_is_worth_splitting(const struct program_worker *w);
/* True if a child that has made @calls through its deputy in @cpu_ms would be faster at home. */
bool program_is_too_chatty(uint64_t calls, uint64_t cpu_ms);

/* Counts a child's work at home in one period. */
struct program_talk {
	struct program_run run;
	uint64_t calls;           /* of read() and write() */
	uint64_t waits, switches; /* the context switches that it has asked for, and all of them */
	bool has_partner;         /* a socket or a queue, so its calls may each wait for home */
};

/* True if the child would gain on another node, and would be far from too chatty there. */
bool program_is_quiet(const struct program_talk *t);

/* Returns how long a child stays at home at least, after @repeats pulls in quick succession. */
int64_t program_stay_ms(unsigned int repeats);
/* Returns the new number of repeats, for a child that is pulled @free_ms after the end of a stay.
 */
unsigned int program_count_repeats(unsigned int repeats, int64_t free_ms);

#define PROGRAM_HISTORY_SETS 512
#define PROGRAM_HISTORY_WAYS 4

/* Starts zeroed. Any contents are safe, so processes may share one without a lock. */
struct program_history {
	struct program_record {
		uint64_t key;
		uint32_t gain_ms; /* the mean of its last runs */
		uint16_t runs;
		uint16_t home_runs; /* it stays for this many further runs */
	} sets[PROGRAM_HISTORY_SETS][PROGRAM_HISTORY_WAYS]; /* in each, the latest first */
};

enum program_advice {
	PROGRAM_UNKNOWN,
	PROGRAM_TINY, /* even watching it costs too much */
	PROGRAM_LIGHT,
	PROGRAM_HEAVY,
	PROGRAM_BOUND, /* it has lately needed home */
};

void program_history_note(struct program_history *h, uint64_t key, const struct program_run *run);
enum program_advice program_history_ask(const struct program_history *h, uint64_t key);
/* True while the runs are so few that all may have been a makefile's probes of its compiler. */
bool program_history_is_short(const struct program_history *h, uint64_t key);

#define PROGRAM_CROWD 2

/* The other runs of a program, or of its kin, that have not ended. */
struct program_crowd {
	unsigned int busy, away;
	struct program_run used; /* by the busy ones together */
};

/*
 * True if a program without a history is worth another node, because nobody starts several at once
 * unless they take a while. A stage of a pipeline needs proof, because it may only pass data on.
 */
bool program_crowd_is_worth_joining(const struct program_crowd *c, enum program_advice of_kin,
				    bool is_stage);

#endif
