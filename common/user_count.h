/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts a resource per user, so that no single user can exhaust it. mosix-mfs enforces its
 * per-user limits with these counters.
 */
#ifndef MOSIX_COMMON_USER_COUNT_H
#define MOSIX_COMMON_USER_COUNT_H

#include <sys/types.h>

struct user_count;

/*
 * Counts one more for @uid; *@table starts out as NULL. Returns false if the user already has @max
 * or memory runs out.
 */
bool user_count_add(struct user_count **table, uid_t uid, unsigned int max);
unsigned int user_count_get(struct user_count *table, uid_t uid);
/* Undoes one successful user_count_add(). */
void user_count_remove(struct user_count **table, uid_t uid);

#endif
