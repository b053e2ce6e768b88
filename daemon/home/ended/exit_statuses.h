/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers how very many jobs have ended, in some 50 bytes each: those of the last week, up to a
 * limit for each user. Adding and finding take constant time on average. No I/O and no clock.
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_EXIT_STATUSES_H
#define MOSIX_DAEMON_HOME_ENDED_EXIT_STATUSES_H

#include "common/pack.h"

#define EXIT_STATUS_SECONDS (7 * 24 * 3600u)
#define EXIT_STATUSES_PER_USER 200000u
#define EXIT_STATUSES_MAX 2000000u /* beyond this, the users with the most lose their oldest */
#define EXIT_STATUS_PACKED_BYTES 22

struct exit_status {
	uint64_t job;
	uint32_t uid;
	uint32_t ended; /* seconds since the epoch */
	uint16_t node;
	uint16_t status; /* as from wait(2) */
	bool lost, timed_out;
};

struct exit_statuses;

struct exit_statuses *exit_statuses_new(void);
void exit_statuses_free(struct exit_statuses *t);
/* Overrides an earlier status of the same job. Returns 0 or -ENOMEM. */
int exit_statuses_add(struct exit_statuses *t, const struct exit_status *s);
/* Returns NULL, or a status that is valid until the next one is added. */
const struct exit_status *exit_statuses_find(const struct exit_statuses *t, uint64_t job,
					     uint64_t now);
/* Returns the statuses in the order of adding, and NULL after the last. */
const struct exit_status *exit_statuses_at(const struct exit_statuses *t, size_t i);

void exit_status_pack(struct packer *p, const struct exit_status *s);
/* Adds a packed status. Returns false if it is too short, or memory runs out. */
bool exit_statuses_unpack(struct exit_statuses *t, struct unpacker *u);

#endif
