/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl init, join, invite and leave: the steps that make a machine a node, and undo that. Each
 * step looks first whether it was done before, so that a command can be repeated after a failure.
 * A step prints one line and returns 0, or an exit status after having said why it failed.
 */
#ifndef MOSIX_CLI_CTL_SETUP_SETUP_H
#define MOSIX_CLI_CTL_SETUP_SETUP_H

#include "cli/ctl/ctl.h"
#include "cli/ctl/setup/letter.h"
#include "common/config/settings.h"
#include "common/net/cluster_key.h"
#include <netinet/in.h>

#define SETUP_NODE_FILE CONF_STATE "/node"
/* Not required by mosixd's unit: a restart of the daemon must not unmount it. */
#define SETUP_FSTAB_LINE                                                                \
	"mosix /mfs mfs _netdev,nofail,x-systemd.after=mosixd.service,x-systemd.wants=" \
	"mosixd.service 0 0"

struct setup {
	struct ctl *ctl;
	struct conf conf;
	json_t *steps; /* what was done, for --json */
	bool changed;  /* something is not as it was */
	bool restart;  /* mosixd has to read its configuration anew */
};

/* Checks that root asks, and reads the configuration. */
int setup_begin(struct setup *s, struct ctl *ctl);
/* Prints and remembers what became of a step; @changed: false if all was there before. */
void setup_note(struct setup *s, const char *step, bool changed, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Says what this machine now is, and what to type next. */
int setup_report(struct setup *s, bool first);
/* True if this machine has no other seed than itself, as 'mosixctl init' leaves it. */
bool setup_is_only_seed(const struct conf *c);
/* Reads the value of --address: 0, or an exit status if it is none of this machine's. */
int setup_take_address(const char *text, struct in_addr *ret);
/* Prints the JSON object if that is wanted: @o with the steps. Takes @o. */
int setup_end(struct setup *s, json_t *o);

/* ------------------------------------------------------------------ steps.c */

/* Makes a key, or takes over the one of @l. A key that is there is kept; one that differs from the
 * one of @l is an error. */
int setup_key(struct setup *s, const struct letter *l);
/* Changes nothing, and fails where setup_key() would because of a key that is there. */
int setup_check_key(const struct setup *s, const struct letter *l);
/* Sets [cluster] seeds, unless they are set. */
int setup_seeds(struct setup *s, const char *seeds);
/* Chooses the node's number, unless it has one. After setup_key(), which forgets that of another
 * cluster. */
int setup_number(struct setup *s, uint32_t number);
/* Enables and starts mosixd, or restarts it where that is needed. */
int setup_service(struct setup *s);
/* Mounts /mfs, now and at each boot. */
int setup_mfs(struct setup *s);

/* ------------------------------------------------------------------ edit_settings.c */

/* Sets a key: in place of its line or the comment that stands for it, else in its section, else at
 * the end. The line gets a mark. 0 or negative. */
int conf_file_set(const char *path, const char *section, const char *key, const char *value,
		  struct err *e);
/* Turns a setting into a comment again: one with our mark into that of the packaged file, another
 * with all that the administrator has written. 0 also if it is not set. */
int conf_file_unset(const char *path, const char *section, const char *key, struct err *e);
/* The same, but only if conf_file_set() has set it. */
int conf_file_take_back(const char *path, const char *section, const char *key, struct err *e);
/* Replaces the contents of a file. It keeps its mode and owner, and a symbolic link to it stays. */
int setup_replace_file(const char *path, const char *text, struct err *e);

/* ------------------------------------------------------------------ address.c */

/* The address with which this machine reaches @to, or the rest of the world if @to is 0; 0 = there
 * is no route. */
struct in_addr address_towards(struct in_addr to);
/* True if this machine has the address. */
bool address_is_own(struct in_addr a);
/* Lists this machine's other addresses than @a: "10.0.0.1 (eth1), 10.1.0.1 (eth2)". How many. */
unsigned int address_others(struct in_addr a, char *buf, size_t size);
/* Writes "ADDRESS", or "ADDRESS:PORT" if the port is not the usual one. */
const char *address_text(struct in_addr a, uint16_t port, char buf[24]);

/* ------------------------------------------------------------------ join_by_token.c */

/* Keeps the letter for one machine, and prints the token that it needs. */
int token_invite(struct ctl *ctl, const struct letter *l);
/* Reads a token from standard input, and fetches the letter that waits for it on @host. */
int token_ask(const char *host, struct letter *ret, struct err *e);
/* A connected socket, or a negative errno. */
int connect_within(const struct sockaddr_in *sin, int timeout_ms);

/* ------------------------------------------------------------------ run_program.c */

struct run {
	int status;   /* exit status; 128 + signal; 127: there is no such program */
	char *output; /* free() */
};

/* Runs a program to its end, with /dev/null as its input. Its output, and with @errors what it has
 * to complain of, are in ret->output; otherwise that goes to our own standard error. 0 or negative.
 */
int run_program(const char *const argv[], bool errors, struct run *ret);
void run_done(struct run *r);
/* True if the program can be run and says yes. */
bool run_succeeds(const char *const argv[]);

#endif
