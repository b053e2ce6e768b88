/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells any user how much of this node each user holds, and nothing else about their jobs. */
#ifndef MOSIX_DAEMON_QUEUE_HOLDINGS_H
#define MOSIX_DAEMON_QUEUE_HOLDINGS_H

struct mosixd;
struct requester;

/* Answers OP_USAGE with UsageQuery.now. */
void holdings_report(struct mosixd *d, const struct requester *who);

#endif
