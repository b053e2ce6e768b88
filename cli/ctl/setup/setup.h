/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl init, join, invite and leave: the steps that make a machine a node, and undo that. Each
 * step first checks whether it is already done, so that a command can be repeated after a failure.
 * A step prints one line and returns 0, or an exit status after printing why it failed.
 */
#ifndef MOSIX_CLI_CTL_SETUP_SETUP_H
#define MOSIX_CLI_CTL_SETUP_SETUP_H

#include <netinet/in.h>

#include "cli/ctl/core/ctl.h"
#include "cli/ctl/setup/letter.h"
#include "common/config/settings.h"
#include "common/net/cluster_key.h"

#define SETUP_NODE_FILE CONF_STATE "/node"
/* The mount wants mosixd but does not require it: a restart of the daemon must not unmount /mfs. */
#define SETUP_FSTAB_LINE                                                                \
	"mosix /mfs mfs _netdev,nofail,x-systemd.after=mosixd.service,x-systemd.wants=" \
	"mosixd.service 0 0"

struct setup {
	struct ctl *ctl;
	struct conf conf;
	json_t *steps; /* the steps' results, for --json */
	bool changed;  /* a step has changed something */
	bool restart;  /* mosixd must restart to read its configuration */
};

/* steps.c */

/* Checks that the user is root, and reads the configuration. */
int setup_begin(struct setup *s, struct ctl *ctl);
/* Prints and records the result of a step. @changed is false if the step was already done. */
void setup_note(struct setup *s, const char *step, bool changed, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* init.c */

/* Checks the cluster, then prints this node's number and the command to run next. */
int setup_report(struct setup *s, bool first);
/* True if this machine is its own only seed, as after 'mosixctl init'. */
bool setup_is_only_seed(const struct conf *c);
/* Parses the value of --address. Returns 0, or an exit status if this machine lacks the address. */
int setup_parse_address(const char *text, struct in_addr *ret);

/* steps.c */

/* Adds the steps to @o and prints it if --json is set. Takes ownership of @o. */
int setup_end(struct setup *s, json_t *o);

/* ------------------------------------------------------------------ steps.c */

/*
 * Installs the key from @l, or creates one if @l is NULL. An existing key is kept; it is an error
 * if that key differs from the one in @l.
 */
int setup_key(struct setup *s, const struct letter *l);
/* Fails if setup_key() would fail because of an existing key. Changes nothing. */
int setup_check_key(const struct setup *s, const struct letter *l);
/* Sets [cluster] seeds, unless seeds are already set. */
int setup_seeds(struct setup *s, const char *seeds);
/*
 * Stores the node's number, unless it has one. Call it after setup_key(), which deletes a number
 * from an earlier cluster.
 */
int setup_number(struct setup *s, uint32_t number);
/* Enables and starts mosixd, or restarts it if its configuration has changed. */
int setup_service(struct setup *s);
/* Mounts /mfs, now and at each boot. */
int setup_mfs(struct setup *s);

/* ------------------------------------------------------------------ edit_settings.c */

/*
 * Sets a key and marks its line. The line replaces the existing setting or its commented-out
 * default; otherwise it goes into its section, or at the end of the file. Returns 0 or a negative
 * errno.
 */
int conf_file_set(const char *path, const char *section, const char *key, const char *value,
		  struct err *e);
/*
 * Comments a setting out. A marked line becomes the comment of the packaged file; any other line
 * keeps the administrator's text. Also returns 0 if the key is not set.
 */
int conf_file_unset(const char *path, const char *section, const char *key, struct err *e);
/* Like conf_file_unset(), but only if conf_file_set() wrote the line. */
int conf_file_unset_marked(const char *path, const char *section, const char *key, struct err *e);
/* Replaces the contents of a file, keeping its mode and owner. Follows a symbolic link. */
int setup_replace_file(const char *path, const char *text, struct err *e);

/* ------------------------------------------------------------------ address.c */

/*
 * Returns the source address that this machine uses to reach @to, or that of the default route if
 * @to is 0. Returns 0 if there is no route.
 */
struct in_addr address_towards(struct in_addr to);
/* True if this machine has the address. */
bool address_is_own(struct in_addr a);
/*
 * Lists this machine's addresses except @a and that of our gateway, like "10.0.0.1 (eth1), 10.1.0.1
 * (eth2)". Returns their number.
 */
unsigned int address_others(struct in_addr a, char *buf, size_t size);
/* Writes "ADDRESS", or "ADDRESS:PORT" if the port is not the default. */
const char *address_text(struct in_addr a, uint16_t port, char buf[24]);

/* ------------------------------------------------------------------ join_by_token.c */

/* Deposits the letter with mosixd for one machine, and prints the token that fetches it. */
int token_invite(struct ctl *ctl, const struct letter *l);
/* Reads a token from standard input, and uses it to fetch the letter from @host. */
int token_fetch_letter(const char *host, struct letter *ret, struct err *e);
/* Returns a connected, non-blocking TCP socket, or a negative errno. */
int connect_within(const struct sockaddr_in *sin, int timeout_ms);

/* ------------------------------------------------------------------ run_program.c */

struct program_result {
	int status;   /* exit status; 128 + signal; 127: program not found */
	char *output; /* freed by run_done(); NULL if the program was not found */
};

/*
 * Runs a program with /dev/null as its input and waits for it. Captures its standard output in
 * ret->output, and with @errors its standard error too; otherwise the program inherits ours.
 * Returns 0 or a negative errno.
 */
int run_program(const char *const argv[], bool errors, struct program_result *ret);
void run_done(struct program_result *r);
/* True if the program runs and exits with status 0. */
bool run_succeeds(const char *const argv[]);

#endif
