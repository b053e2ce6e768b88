/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state of a job's log of changes (doc/files.md), and the rules for it. They need neither
 * I/O nor a clock, and test/unit/common/test_change_log.c runs them in every order.
 *
 * Three processes of the job's node share this state. mosix-mfs issues records with rising numbers,
 * and notes their results. The guest opens and closes the log. Before mosixd, mosix-mfs or the
 * guest passes anything on for the job, it takes a mark and waits until the log has reached that.
 */
#ifndef MOSIX_COMMON_CHANGE_LOG_RULES_H
#define MOSIX_COMMON_CHANGE_LOG_RULES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define CHANGE_LOG_TEXT_MAX 192

struct change_log {
	_Atomic uint64_t issued;  /* the last record that the job may take for done */
	_Atomic uint64_t applied; /* the last that home has carried out */
	atomic_bool is_open;      /* nothing can leave the job without a mark */
	atomic_bool has_failed;   /* home has refused a record; that is final */
	atomic_bool is_over;      /* the copy is gone */
	uint32_t uid;
	char failure[CHANGE_LOG_TEXT_MAX];
};

/*
 * Issuing takes two steps, because the guest may close the log at any time. Either the second step
 * sees that, or the guest's mark covers the record. The first returns the argument for the second,
 * which returns false if the job must wait for home after all.
 */
static inline uint64_t change_log_announce(struct change_log *l, uint64_t record)
{
	return atomic_exchange(&l->issued, record);
}

static inline bool change_log_confirm(struct change_log *l, uint64_t previous)
{
	if (l->is_open && !l->has_failed)
		return true;
	l->issued = previous;
	return false;
}

/* Home refuses all records after a failed one, so a success stands for the earlier ones too. */
static inline void change_log_settle(struct change_log *l, uint64_t record, bool is_applied)
{
	if (!is_applied)
		l->has_failed = true;
	else if (!l->has_failed && record > l->applied)
		l->applied = record;
}

/* Take the mark after closing the log, or after receiving what is to be passed on. */
static inline uint64_t change_log_mark(const struct change_log *l)
{
	return l->issued;
}

/* The mark may be that of a record which was announced but not confirmed. */
static inline bool change_log_has_reached(const struct change_log *l, uint64_t mark)
{
	const uint64_t applied = l->applied;

	return !l->has_failed && (applied >= mark || applied >= l->issued);
}

#endif
