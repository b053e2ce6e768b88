/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the holders of parked jobs (ckpt/checkpoint/holder.h), which outlive mosixd. */
#ifndef MOSIX_DAEMON_HOME_SAVED_HOLDERS_H
#define MOSIX_DAEMON_HOME_SAVED_HOLDERS_H

#include <ev.h>

struct job;

/* Makes @loop call @on_wanted whenever a holder may be missing. Returns 0 or a negative errno. */
int holders_watch(struct ev_loop *loop, void (*on_wanted)(void));
/* Completes that. May wait for the disk, and is safe in a thread. */
int holders_watch_directory(void);
void holders_unwatch(struct ev_loop *loop);
/* True if the list at @path has no holder. May wait for the disk, and is safe in a thread. */
bool holder_is_missing(const char *path);
/* A second holder for the same list ends at once. */
void holder_start(const struct job *j, const char *path);

#endif
