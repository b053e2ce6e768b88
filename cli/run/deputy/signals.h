/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes the signals that the deputy receives, and forwards them to the job: to its first process,
 * or to its process group if ours has got them.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_SIGNALS_H
#define MOSIX_CLI_RUN_DEPUTY_SIGNALS_H

#include <stdint.h>

#include "cli/run/deputy/home.h"
#include "cli/run/deputy/job_control.h"
#include "cli/run/deputy/parking.h"
#include "cli/run/deputy/terminal.h"

struct signals_parts {
	const struct run_opts *opts;
	struct endpoint *ep;
	struct connection *connection;
	struct parking *parking;
	const struct home *home;
	struct terminal *terminal;
	struct job_control *job_control;
};

struct signals;

/* Notes the caller's signal mask. */
struct signals *signals_new(struct signals_parts parts);
void signals_free(struct signals *s);

/* Holds signals back during the start: the program runs before the deputy learns of that. */
void signals_hold(void);
/* Gives them their usual effect on the deputy: at once, or when one has waited for a second. */
void signals_release(const struct signals *s);
void signals_release_late(struct signals *s);

/* Start and stop the child that tells signals for our group (cli/run/user/group_witness.h). */
void signals_watch_group(struct signals *s);
void signals_unwatch_group(struct signals *s);
/* Lets that child die early, so that signals_free() need not wait for it. */
void signals_note_main_ended(const struct signals *s);
/* Signals the other members of our process group. Returns 0 or a negative errno. */
int signals_kill_group(struct signals *s, int sig);

/* Begins to take signals, once the job runs. Returns 0 or a negative errno. */
int signals_take(struct signals *s);
/* Returns the descriptor to poll before signals_read(), or -1. */
int signals_fd(const struct signals *s);
void signals_read(struct signals *s);
/* Returns the signals that went to the job, by signal_bit(). */
uint64_t signals_forwarded(const struct signals *s);
/* Returns true if one has gone there since the last call. */
bool signals_take_news(struct signals *s);

/* Returns when to die of a SIGKILL that we have passed on, as clock_ms(); 0 = never. */
int64_t signals_deadline_ms(const struct signals *s);
void signals_die_if_due(const struct signals *s);
/* For an heir: that SIGKILL was meant for its predecessor. */
void signals_forget_kill(struct signals *s);

#endif
