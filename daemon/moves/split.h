/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes a running process out of its root, as policy/family/split.h says. The root's guest repeats
 * its request until it has the result, so a restart of the daemon needs no step of its own.
 */
#ifndef MOSIX_DAEMON_MOVES_SPLIT_H
#define MOSIX_DAEMON_MOVES_SPLIT_H

#include "proto/mosix.pb-c.h"

struct copy;

void split_on_request(struct copy *root, Mosix__SplitRequest *m);

#endif
