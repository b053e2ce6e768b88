/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides the steps by which home saves a family as one consistent cut (doc/families.md). The
 * children stop first, because each may need its deputy to reach a good moment. Nobody is dumped
 * until all stand still, and nobody runs until all are dumped.
 *
 * Home calls cut_next() whenever a member changes and as time passes, and carries the action out.
 * Each member that gets an order is MEMBER_BUSY until it answers.
 */
#ifndef MOSIX_POLICY_FAMILY_CUT_H
#define MOSIX_POLICY_FAMILY_CUT_H

#include <stdint.h>

#define CUT_ATTEMPTS 3
#define CUT_PAUSE_MS 1000    /* for which the family runs between two attempts */
#define CUT_STILL_MS 5000    /* for which children stand still for an unsettled one */
#define CUT_SILENCE_MS 60000 /* without a word from any member */
#define CUT_DISK_MS 600000   /* the same while a disk may be the reason */

enum member_state {
	MEMBER_UNSETTLED, /* it starts, moves or ends */
	MEMBER_IDLE,      /* it runs, and has no order */
	MEMBER_BUSY,
	MEMBER_DONE, /* it has carried out its last order */
	MEMBER_FAILED,
	MEMBER_STATES,
};

struct cut_facts {
	unsigned int children[MEMBER_STATES];
	enum member_state root;
	int64_t now_ms, heard_ms;
};

enum cut_action {
	CUT_WAIT,
	CUT_HOLD_CHILDREN, /* the idle ones */
	CUT_HOLD_ROOT,     /* from now on, a child that is gone counts as failed */
	CUT_DUMP,          /* all members */
	CUT_RUN,           /* all; an answer proves that the member has stood still until then */
	CUT_PUBLISH,       /* the root */
	CUT_RETRY,         /* cancels all orders, and forgets the failures */
	CUT_FAIL,          /* cancels all orders; the end */
};

/* It starts zeroed. */
struct cut {
	enum cut_action last; /* other than CUT_WAIT */
	int64_t last_ms;
	unsigned int retries;
};

enum cut_action cut_next(struct cut *c, const struct cut_facts *f);
/* True while the root's order names the children. */
bool cut_is_fixed(const struct cut *c);
/* True while no process may leave the root. */
bool cut_is_closed(const struct cut *c);

#endif
