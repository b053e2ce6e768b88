/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-batch queues each line of a file as a job. Unless it is detached, each job has a deputy
 * (cli/run/deputy.h), a child process that mosix-batch forks but does not execute.
 *
 *	main.c        the command line, the number of jobs at a time, --dry-run
 *	input.c       reads the lines
 *	review.c      refuses a script, and warns of mistakes
 *	state_file.c  records finished lines, so that a later run skips them (--state)
 *	runner.c      queues the lines through deputies, and waits for them
 *	submit.c      queues them without deputies (--detach)
 *	output.c      prints the jobs' output, the progress line and the summary
 *	output_dir.c  keeps the output of earlier runs (--output)
 */
#ifndef MOSIX_CLI_BATCH_BATCH_H
#define MOSIX_CLI_BATCH_BATCH_H

#include <jansson.h>
#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "cli/base/queue_options.h"
#include "cli/run/command/options.h"
#include "cli/run/deputy/job_start.h"
#include "common/err.h"

#define BATCH_LINES_MAX 10000000u
#define BATCH_AT_ONCE_MAX 2048u /* mosixd serves so many deputies of one user */
#define BATCH_ARGC 3            /* sh -c LINE */

struct batch_opts {
	const char *file; /* NULL: standard input */
	const char *nodes;
	const char *name;   /* of the jobs, or NULL */
	const char *output; /* directory, or NULL */
	const char *state;  /* file, or NULL */
	unsigned int jobs;  /* 0: as many as the cluster can take */
	unsigned int retry; /* most restarts of a line that is lost with its node */
	struct queue_options job;
	struct run_opts run; /* see run_options.h */
	bool detach;
	bool says_queue;  /* the command line does; @job.queue is also set by default */
	bool independent; /* run the lines even if they look like a script */
	bool keep_order;
	bool fail_fast;
	bool dry_run;
	bool json;
	bool verbose;
};

enum batch_line_state {
	LINE_WAITING,
	LINE_SKIPPED, /* an earlier run has finished it */
	LINE_RUNNING,
	LINE_ENDED,
	LINE_SENT, /* to the queue, which has not answered yet */
	LINE_QUEUED,
};

struct batch_line {
	char *text;
	size_t number; /* line number in the file, from 1 */
	uint64_t hash; /* of the text and of the count of equal lines before it */
	uint64_t job;  /* 0: no job was started */
	int status;    /* as wait(2) returns it */
	unsigned char state;
	bool lost; /* the job was lost with its node, or could not be started */
	unsigned int tries;
	uint32_t variant;         /* of its output's name: 0 for N.out, 1 for N.2.out, … */
	uint32_t recorded_number; /* if skipped: its number in the run that finished it */
};

struct batch {
	struct batch_opts opts;
	struct job_nodes nodes; /* from --nodes; count 0: any node */
	uint32_t home;          /* the number of this node */

	bool has_interpreter;    /* the input begins with "#!" and another program than this */
	const char *directive;   /* the first one in the input, like "#SBATCH", or NULL, … */
	size_t directive_number; /* … and its line */

	struct batch_line *lines;
	size_t count;
	size_t next;    /* index of the first line that may still be waiting */
	size_t printed; /* with --keep-order: lines before this index are printed */

	struct batch_slot *slots; /* of runner.c */
	unsigned int at_once;     /* the number of slots */
	unsigned int busy;        /* slots whose line waits or runs */
	bool has_had_daemon;      /* mosixd has taken a line, so it is worth waiting for */
	bool awaits_daemon;       /* a line does so now, and the user knows */

	size_t skipped, succeeded, failed; /* numbers of lines */
	struct output_dir *output_dir;     /* NULL without --output */
	int state_fd;
	char dir[PATH_MAX - 64];    /* collects the jobs' output files */
	bool own_dir;               /* @dir is temporary: remove it at the end */
	bool tty;                   /* standard error is a terminal: show progress */
	bool progress_shown;        /* a progress line is on the terminal now */
	int64_t begun_ms, drawn_ms; /* start of the run, last progress line; ms */
	int stop_level;             /* 1 = start no more lines; 2 = also end the running jobs */
	int signal;                 /* the signal that stopped the run; 0 = none */
};

/* input.c */

/* Returns the name of the file with the lines, or NULL for standard input. */
const char *batch_input_file(const struct batch *b);
/*
 * Reads all lines of @f except empty ones and those that begin with "#". Returns 0, or -errno with
 * a message in @e.
 */
int batch_read(struct batch *b, FILE *f, struct err *e);
void batch_free_lines(struct batch *b);

/* state_file.c */

/*
 * Opens or creates the state file and marks finished lines as skipped; --dry-run only reads it.
 * *ret_gone counts the finished lines that are no longer in the input. Returns 0, or -errno with a
 * message in @e.
 */
int batch_state_open(struct batch *b, size_t *ret_gone, struct err *e);
/* Records that @l is queued, or that it has succeeded and its output has been written. */
int batch_state_add(struct batch *b, const struct batch_line *l, struct err *e);
/* Flushes the added records to disk. */
int batch_state_sync(struct batch *b, struct err *e);

/* runner.c */

/* True if @l has no tether, and asks to stay on one file system (see mount_edges.h). */
bool batch_line_needs_home(const struct batch *b, const struct batch_line *l);
/* Returns the options for the job of @l. They point to @argv, which this function fills. */
struct run_opts batch_line_options(const struct batch *b, const struct batch_line *l,
				   char *argv[BATCH_ARGC + 1]);
/*
 * Runs the lines and returns when no job is left. Returns 0, or -errno if mosix-batch itself
 * failed.
 */
int batch_run(struct batch *b, struct err *e);

/* output.c */

/* Creates the directory for the jobs' output files. */
int batch_output_init(struct batch *b, struct err *e);
void batch_output_path(const struct batch *b, const struct batch_line *l, const char *kind,
		       char ret[PATH_MAX]);
bool batch_line_succeeded(const struct batch_line *l);
/*
 * Handles the end of @l: prints all output that is due now and records the successful lines among
 * it in the state file.
 */
int batch_output_line(struct batch *b, struct batch_line *l, struct err *e);
/*
 * Prints and records the lines that --keep-order still holds back. Call it after the last job has
 * ended.
 */
int batch_output_rest(struct batch *b, struct err *e);
void batch_output_done(struct batch *b);
void batch_progress(struct batch *b, unsigned int running);
/* Prints one line on standard error, replacing the progress line. */
void batch_say(struct batch *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints and frees @summary. Returns 0 or -errno. */
int batch_print_json(json_t *summary);
int batch_summary(struct batch *b, struct err *e);

#endif
