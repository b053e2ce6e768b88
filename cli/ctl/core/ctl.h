/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One run of mosixctl: its options, its arguments and its connection. Each subcommand is a function
 * that takes this and returns the exit status.
 */
#ifndef MOSIX_CLI_CTL_CORE_CTL_H
#define MOSIX_CLI_CTL_CORE_CTL_H

#include <jansson.h>

#include "cli/base/daemon_client.h"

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
	bool roll_back;      /* checkpoint, update */
	bool overwrite;      /* update */
	bool openmetrics;    /* metrics */
	const char *mode;    /* migrate */
	const char *by;      /* usage */
	const char *since;   /* usage */
	const char *until;   /* usage */
	const char *last;    /* moves */
	const char *port;    /* web */
	bool now;            /* usage */
	bool follow;         /* logs */
	bool history;        /* nodes */
	const char *queued;  /* ps --max-waiting */
	const char *time_limit, *memory, *at_once, *interval; /* update */
	int argc; /* the arguments left after subcommand and options */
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

#endif
