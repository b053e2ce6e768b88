/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether a waiting job keeps off the nodes that lack instructions of its home. It does so
 * only while another node could take it, which may change long after its submission.
 */
#ifndef MOSIX_DAEMON_QUEUE_CPU_CHOICE_H
#define MOSIX_DAEMON_QUEUE_CPU_CHOICE_H

#include "daemon/queue/waiting.h"

/* Looks at the nodes. Returns true if cpu_choice_avoids_lesser() may have other answers now. */
bool cpu_choice_update(struct mosixd *d);
bool cpu_choice_avoids_lesser(const Mosix__WaitingJob *m);

#endif
