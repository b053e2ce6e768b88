/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Declares mosixctl's subcommands and the helpers that they share: options, help, errors, requests
 * and output. Each subcommand is a function that returns the exit status.
 */
#ifndef MOSIX_CLI_CTL_CORE_CTL_H
#define MOSIX_CLI_CTL_CORE_CTL_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "cli/base/daemon_client.h"

struct table;

enum ctl_exit {
	CTL_OK = 0,
	CTL_FAILED = 1,    /* refused or failed; explain: the job cannot move */
	CTL_USAGE = 2,     /* wrong command line */
	CTL_NO_DAEMON = 3, /* mosixd does not run here */
};

struct ctl {
	bool json;
	bool quiet;
	bool all;     /* ps, top, bring: jobs of all users */
	bool wide;    /* ps -l */
	bool ended;   /* ps: detached jobs that have ended */
	bool cluster; /* ps: jobs of all nodes */
	bool tree;    /* ps, top: a row for each child of a family */
	bool waiting; /* this and the next two choose jobs (job_choice.h) */
	const char *name;
	const char *user;
	bool no_wait;        /* drain, expel, bring */
	bool watch;          /* nodes: refresh periodically */
	bool batch;          /* top: plain text, no full screen */
	bool ascii;          /* mon, top, nodes: only ASCII characters */
	const char *file;    /* keygen -f */
	const char *fields;  /* ps, top -o */
	const char *sort;    /* ps, top -s */
	const char *count;   /* top -n */
	const char *delay;   /* top, mon -d */
	const char *address; /* init, join */
	bool print_key;      /* invite */
	bool force;          /* leave */
	bool token;          /* join */
	bool trace;          /* migrate */
	bool verify;         /* checkpoint */
	bool info;           /* checkpoint */
	bool roll_back;      /* checkpoint */
	bool openmetrics;    /* metrics */
	const char *mode;    /* migrate */
	const char *by;      /* usage */
	const char *since;   /* usage */
	const char *until;   /* usage */
	const char *last;    /* moves */
	const char *port;    /* web */
	bool history;        /* nodes */
	const char *queued;  /* ps --max-waiting */
	int argc;            /* the arguments left after subcommand and options */
	char **argv;
	json_t *warnings;  /* set by ctl_ask_cancellable() */
	struct chan *chan; /* set by ctl_connect() */
};

/* The IDs of --waiting, --name and --user, for subcommand.options. */
#define CTL_CHOICE "<=@"

struct subcommand {
	const char *name; /* NULL: `text` is the title of a group of subcommands */
	int (*run)(struct ctl *ctl);
	const char *options; /* letters of the accepted options; j is --json */
	const char *args;
	const char *text;
	const char *details;  /* for "help COMMAND": sentences, in lines of up to 80 columns */
	const char *examples; /* one per line, or NULL */
};

/* All subcommands, terminated by a row without name and text. */
extern const struct subcommand ctl_subcommands[];

/* arguments.c */

/*
 * Parses the options of @sub into @ctl, and appends other arguments to ctl->argv. Returns 0 or
 * CTL_USAGE.
 */
int ctl_parse_options(struct ctl *ctl, const struct subcommand *sub, int argc, char **argv);
/* Prints the options of @sub, or the options that most commands share if @sub is NULL. */
void ctl_print_options(FILE *out, const struct subcommand *sub);
/* True if the command line asks for JSON, even if it is otherwise invalid. @sub may be NULL. */
bool ctl_asks_for_json(const struct subcommand *sub, int argc, char **argv);

/* help.c */
const struct subcommand *ctl_find_subcommand(const char *name);
/* Prints the help for @sub, or the list of all commands if @sub is NULL. */
void ctl_print_help(FILE *out, const struct subcommand *sub);
int ctl_help(struct ctl *ctl);
int ctl_unknown_command(const char *name);

/*
 * Finds the word that the user probably meant. Initialise .word with the typed word, then call
 * guess_try() for each valid word.
 */
struct guess {
	const char *word;
	const char *best;      /* NULL: no candidate is close */
	unsigned int distance; /* edit distance from @word to @best */
};
void guess_try(struct guess *g, const char *candidate);

/*
 * Sets the context for error messages: the running subcommand (or NULL), and whether errors are
 * also printed as JSON.
 */
void ctl_set_error_context(const struct subcommand *sub, bool json);
/* Prints "mosixctl: <sentence>" on standard error, made safe for a terminal. */
void ctl_warn(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Prints @e with ctl_warn(), also as JSON if that was requested, and returns @status. */
int ctl_fail(int status, const struct err *e);
/* Like ctl_fail() with CTL_FAILED, for a message that the command words itself. */
int ctl_error(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
int ctl_usage(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* requests.c */

/* Connects to mosixd unless already connected. Returns 0, or an exit status after printing why. */
int ctl_connect(struct ctl *ctl);
/*
 * Sends @q, connecting first if needed, and waits for the final reply. Returns 0, or an exit status
 * after printing why.
 */
int ctl_ask(struct ctl *ctl, const Mosix__Request *q, client_progress_fn *progress, void *data,
	    Mosix__Reply **ret);
/* Like ctl_ask(), for a request that consists only of its operation. */
int ctl_ask_op(struct ctl *ctl, Mosix__RequestOp op, Mosix__Reply **ret);
/* Returns how many waiting jobs of each home to list; negative if the option is invalid. */
int64_t ctl_max_waiting(const struct ctl *ctl);
/* Like ctl_ask(), for OP_PS. The waiting jobs follow the others. */
int ctl_ask_jobs(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret);
/* Like ctl_ask(), for a request about a job. Shows progress; ^C cancels (progress.c). */
int ctl_ask_cancellable(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret);

/* Parses "PID" or "HOME.SEQ" into @q. Returns 0 or CTL_USAGE. */
int ctl_parse_job(const char *text, Mosix__Request *q);

const Mosix__JobRow *ctl_find_job(const Mosix__Reply *ps, const Mosix__Request *q);

/* Returns the width of the terminal, or 0 if standard output is not a terminal. */
size_t ctl_width(void);
/* Prints @t in the terminal's width; NULL is reported as out of memory. Returns the exit status. */
int ctl_table_print(const struct table *t);

/* Returns @text as a JSON string, with invalid UTF-8 replaced. */
json_t *ctl_json_str(const char *text);
json_t *ctl_json_jobs(const uint64_t *jobs, size_t count);
void ctl_json_put_uint(json_t *o, const char *key, uint64_t value);
/* Formats and frees @o. The caller frees the text, which is NULL if out of memory. */
char *ctl_json_text(json_t *o);
/* Prints and frees @o; NULL is reported as out of memory. Returns the exit status. */
int ctl_json_print(json_t *o);

/*
 * Parses a time of at least 0.1 seconds into *ret_ms, which is left unchanged if @text is NULL.
 * Returns 0 or CTL_USAGE.
 */
int ctl_parse_seconds(const char *text, int *ret_ms);

/* progress.c */

/* The progress line on a terminal. */
struct progress {
	const char *name;     /* prefix of the line, or NULL */
	bool enabled;         /* standard error is a terminal; no --quiet or --json */
	bool warns;           /* print warnings, even without a terminal */
	json_t *warnings;     /* also collect them here, unless NULL */
	bool line_drawn;      /* a line was printed and must be erased */
	bool first_only;      /* stop waiting after the first progress reply */
	int64_t since_ms;     /* time of the first reply with a byte count */
	uint64_t since_bytes; /* that byte count */
};

void progress_init(struct progress *p, const struct ctl *ctl, const char *name);
bool progress_show(const Mosix__Reply *m, void *progress);
void progress_wipe(const struct progress *p);

/* The subcommands. Those without a file named here are in the file of their own name. */
int ctl_status(struct ctl *ctl); /* show.c */
int ctl_nodes(struct ctl *ctl);  /* show.c */
/* Runs nodes --watch: full-screen on a terminal, otherwise by calling @once periodically. */
int ctl_watch_nodes(struct ctl *ctl,
		    int (*once)(struct ctl *ctl)); /* cli/ctl/screen/top_command.c */
int ctl_top(struct ctl *ctl);                      /* cli/ctl/screen/top_command.c */
int ctl_mon(struct ctl *ctl);                      /* cli/ctl/screen/mon_command.c */
int ctl_ps(struct ctl *ctl);                       /* show.c */
int ctl_ps_ended(struct ctl *ctl);                 /* ended_jobs.c */
int ctl_wait(struct ctl *ctl);
int ctl_migrate(struct ctl *ctl);
int ctl_checkpoint(struct ctl *ctl);
int ctl_kill(struct ctl *ctl);

/* steering.c */

/* Applies @q to each job that the subcommand @name is about, even if that fails for some. */
int ctl_control_jobs(struct ctl *ctl, Mosix__Request q, const char *name);
int ctl_lock(struct ctl *ctl);
int ctl_unlock(struct ctl *ctl);
int ctl_freeze(struct ctl *ctl);
int ctl_continue(struct ctl *ctl);
int ctl_park(struct ctl *ctl);
int ctl_priority(struct ctl *ctl);
int ctl_drain(struct ctl *ctl);
int ctl_undrain(struct ctl *ctl);
int ctl_block(struct ctl *ctl);
int ctl_unblock(struct ctl *ctl);
int ctl_expel(struct ctl *ctl);
int ctl_bring(struct ctl *ctl);
int ctl_stay(struct ctl *ctl);
int ctl_unstay(struct ctl *ctl);
int ctl_speed(struct ctl *ctl);
int ctl_balance(struct ctl *ctl);

/* More subcommands, again in the file of their own name unless another is named. */
int ctl_explain(struct ctl *ctl);
int ctl_metrics(struct ctl *ctl); /* show.c */
int ctl_moves(struct ctl *ctl);   /* show/moves.c */
int ctl_web(struct ctl *ctl);     /* cli/ctl/show/web_command.c */
int ctl_nproc(struct ctl *ctl);
int ctl_show_usage(struct ctl *ctl); /* show/usage.c */
int ctl_mfs(struct ctl *ctl);
int ctl_keygen(struct ctl *ctl); /* config.c */
int ctl_config(struct ctl *ctl);

/* setup/, each in the file of its own name */
int ctl_init(struct ctl *ctl);
int ctl_join(struct ctl *ctl);
int ctl_invite(struct ctl *ctl);
int ctl_leave(struct ctl *ctl);

/* check/check.c */
int ctl_check(struct ctl *ctl);
/*
 * Checks the cluster at the end of another command. Stores the problems in *ret as a JSON array,
 * and prints them unless --json is set. Returns 0, or an exit status if the check itself failed.
 */
int ctl_check_problems(struct ctl *ctl, json_t **ret);

#endif
