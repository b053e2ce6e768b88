/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts a balancing decision and its numbers for messages, the log and users. Home keeps the
 * last decisions about each job until the job ends, for mosixctl explain.
 */
#ifndef MOSIX_DAEMON_HOME_DECISION_H
#define MOSIX_DAEMON_HOME_DECISION_H

#include "common/err.h"
#include "policy/balance/balance.h"
#include "proto/mosix.pb-c.h"

#define DECISIONS_KEPT 8u

struct job;
struct mosixd;

struct decision_note {
	Mosix__Decision d; /* d.text points to @text */
	char text[256];
	struct decision_note *prev, *next;
};

/* Fills @ret from @dec, without a text. @from is the node that decided. */
void decision_pack(Mosix__Decision *ret, const struct balance_decision *dec, uint32_t from);
/* Copies only the numbers, so that @to can outlive the message that contains @from. */
void decision_copy(Mosix__Decision *to, const Mosix__Decision *from);
/* Logs one line with all numbers: "Job 1.5 @what from n1 to n2 (load): cost …". */
void decision_log(struct mosixd *d, uint64_t job, const Mosix__Decision *m, const char *what);

/* Stores @m and @text as the job's newest decision. Drops the oldest beyond DECISIONS_KEPT. */
void decision_keep(struct job *j, const Mosix__Decision *m, const char *text);
void decisions_done(struct job *j);

#endif
