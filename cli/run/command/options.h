/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The options of mosix-run, which mosix-make and mosix-batch fill in too, and the exit statuses
 * that do not come from the job.
 */
#ifndef MOSIX_CLI_RUN_COMMAND_OPTIONS_H
#define MOSIX_CLI_RUN_COMMAND_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

#include "proto/mosix.pb-c.h"

enum {
	/* mosix-run or MOSIX itself failed; env(1) and timeout(1) use the same status. */
	RUN_EXIT_FAILED = 125,
	RUN_EXIT_CANNOT_RUN = 126, /* no daemon, or the program cannot be executed */
	RUN_EXIT_NOT_FOUND = 127,  /* there is no such program */
};

#define RUN_CLASS_MAX 7
#define RUN_REPLICAS_MAX 256

/* The nodes on which a job may run, as sorted numbers; count 0 means any node. */
struct job_nodes {
	uint32_t *nodes;
	size_t count;
};

struct run_automatic {
	uint64_t blocked_signals, program_inode; /* as in JobSpec */
	uint32_t rivals;                         /* as in JobStart */
	const Mosix__JobSpec *split;             /* if the job runs already, after a split */
	int *carried; /* the descriptors that its guest may then ask for */
	size_t carried_count;
	bool is_worker; /* see program_is_pool_worker() */
};

struct run_opts {
	const char *message_prefix; /* prefix of messages; NULL: "mosix-run" */
	const char *program;        /* the file to run; NULL: search PATH for argv[0] */
	const char *node;           /* number, name or address; NULL: the daemon chooses */
	const char *name;           /* name of the job; NULL: the program's name */
	const char *on;             /* list of nodes, see cli/base/node_list.h; NULL: any */
	struct job_nodes allowed;   /* such a list that is resolved already; it replaces @on */
	bool best;                  /* choose the best node, even if home is idle */
	bool or_home;               /* run at home if no allowed node is available */
	bool any_cpu;               /* as in JobStart; @on implies it */
	bool cpu_bound;             /* hint for balancing */
	bool io_bound;              /* hint for balancing */
	uint64_t memory;            /* bytes; 0: not known */
	uint32_t job_class;         /* 0 to RUN_CLASS_MAX */
	bool home;                  /* start and stay at home */
	bool lock;
	bool detach;
	const char *output;          /* detached: file for standard output and error; NULL: none */
	uint32_t checkpoint_every;   /* seconds; 0: never */
	uint32_t keep;               /* 0: the default */
	const char *checkpoint_file; /* NULL: the default */
	bool recover;                /* restore a lost job from its last checkpoint */
	const char *restore;         /* a checkpoint in place of a program, or NULL … */
	const struct checkpoint_head
		*restore_head;      /* … and its head, from run_checkpoint_prepare() */
	Mosix__JobNetwork *network; /* NULL: as [network] default says, … */
	bool shared_network;        /* … unless this is set */
	uint32_t replicas;          /* 0: a single job */
	bool read_ahead;            /* consume input before the job reads it */
	bool pipe_output;           /* relay standard output even if it is a file */
	bool new_home;
	bool roll_back, overwrite;
	bool renumber_files;
	bool has_keep_files;
	uint64_t keep_files_bytes;
	size_t missing_mounts; /* the first so many mounts in @restore_head */
	bool same_output;      /* a restored job keeps the file on its standard output */
	bool inherits;         /* the job gets the caller's files and further descriptors, … */
	bool close_fds;        /* … but none above 2 */
	bool no_tether;
	bool own_ipc;
	bool resident, scratch;
	bool home_shm, own_shm;
	bool spread; /* the job's processes may leave one by one */
	bool wide;   /* its pools get the size of the cluster */
	char **send; /* patterns for the programs that always may */
	size_t send_count;
	const struct run_automatic *automatic; /* NULL unless the job is an automatic child */
	bool wait_all;                         /* the job ends with its last process */
	bool leaves_orphans;                   /* with that, our caller waits only for the first */
	Mosix__QueueOptions *queue;            /* NULL: the job starts at once */
	uint32_t time_limit;                   /* seconds; 0: none */
	const char *on_end;                    /* a shell command, or NULL */
	const char *copy_script;               /* a word of argv; "": the script; NULL: none */
	bool carries_script;                   /* no word of argv is a script to watch */
	uint64_t serial, waiting_job;          /* as in JobStart */
	ProtobufCBinaryData first_input;       /* likewise */
	/* If not NULL, the start waits for a mosixd that does not run, and sets this meanwhile. */
	bool *awaits_daemon;
	bool verbose;
	bool reports_usage; /* at the job's end */
	bool no_terminal;   /* give the job no terminal; treat one as a pipe */
	char **argv;        /* the program and its arguments, NULL-terminated */
	int argc;           /* at least 1 */
};

/* Parses the command line. Exits if it is wrong or asks for help. */
void run_opts_parse(struct run_opts *ret, int argc, char **argv);

#define RUN_NO_SERIES "--keep, --checkpoint-file and --recover need --checkpoint-every"

static inline bool run_opts_lack_series(const struct run_opts *o)
{
	return !o->checkpoint_every && (o->keep || o->checkpoint_file || o->recover);
}

#endif
