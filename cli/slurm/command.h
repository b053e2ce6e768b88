/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What all of Slurm's commands share: messages, options and the connection to mosixd. A command is
 * short, so an error ends the process, and memory stays until then.
 */
#ifndef MOSIX_CLI_SLURM_COMMAND_H
#define MOSIX_CLI_SLURM_COMMAND_H

#include <stddef.h>

#include "cli/base/daemon_client.h"

#define PARTITION "mosix"  /* the only one, and the name of the cluster */
#define GRACE_SECONDS 30   /* between SIGTERM and SIGKILL */
#define RECENT_SECONDS 300 /* for which squeue knows an ended job */

int sacct_main(int argc, char **argv);
int sbatch_main(int argc, char **argv);
int scancel_main(int argc, char **argv);
int scontrol_main(int argc, char **argv);
int sinfo_main(int argc, char **argv);
int squeue_main(int argc, char **argv);
int srun_main(int argc, char **argv);

void say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Exits with 1, as Slurm's commands do. */
[[noreturn]] void fail(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* For a malformed option, after which Slurm's sbatch and srun exit with 255. */
[[noreturn]] void fail_syntax(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Returns @memory, and keeps it reachable. Fails if it is NULL. */
void *keep(void *memory) __attribute__((returns_nonnull));
char *text_of(const char *fmt, ...) __attribute__((format(printf, 1, 2), returns_nonnull));
void set_variable(const char *name, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Returns the number in the variable, or 0. */
uint32_t variable_number(const char *name);

enum option_kind {
	OPTION_FLAG,
	OPTION_VALUE,
	OPTION_LIST,     /* repeated values are joined by commas */
	OPTION_OPTIONAL, /* a value may follow a '=', or the letter at once */
};

struct slurm_option {
	const char *name;
	char letter;
	enum option_kind kind;
	const char *ignored; /* the reason for a warning, or NULL */
};

/*
 * Sets values[i] for each table[i] in @argv; a flag gets "". Returns the index of the first other
 * word. With @in_order, the options end there. @where precedes an error. Serves --help and
 * --version.
 */
int options_read(const struct slurm_option *table, size_t count, int argc, char **argv,
		 bool in_order, const char *where, char **values);
void options_warn(const struct slurm_option *table, size_t count, char *const *values);
/* Does both for a command that takes only options. */
void options_read_all(const struct slurm_option *table, size_t count, int argc, char **argv,
		      char **values);

/* Returns the hosts that a list like "n[1-3],big" names, with a NULL behind them. */
char **hosts_of(const char *list, size_t *ret_count);

struct chan *daemon_connection(void);
/* Like client_ask(), but nobody need free *ret. @ret may be NULL. */
int daemon_ask(const Mosix__Request *q, const Mosix__Reply **ret, struct err *e);
/* Returns the reply to OP_NODES. */
const Mosix__Reply *cluster_nodes(void);
const char *cluster_node_name(uint32_t node);
/* Returns the nodes that @list names, with a 0 behind them. */
uint32_t *cluster_find_nodes(const char *list, size_t *ret_count);
uint32_t cluster_node_cpus(const Mosix__NodeRow *row);

#endif
