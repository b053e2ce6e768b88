/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether a user may have jobs on this node: by the account, and by [users] in mosixd.conf.
 * The user database and PAM may block, so mosix-admit asks them, and this module keeps the answers.
 * An answer holds for a minute, or until a file of the user database changes.
 *
 * A caller waits three seconds at most for an answer, and much less once the database has proved
 * slow. After that, the previous answer applies.
 */
#ifndef MOSIX_DAEMON_BASE_ADMISSION_H
#define MOSIX_DAEMON_BASE_ADMISSION_H

#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct file_user;
struct mosixd;

/* Has the next lookup check @who's groups. Call it before admission_is_pending(). */
void admission_doubt_groups(const struct file_user *who);
/* True if the database knows one of those groups, and no longer lists @uid in it. */
bool admission_has_lost_group(uint32_t uid, uint32_t gid);
/* True if the answer for @uid is under way; ask again soon. */
bool admission_is_pending(struct mosixd *d, uint32_t uid);
/*
 * Returns 0, or -EPERM with @e set. While the answer is pending, it goes by the previous one, or
 * admits. A user needs an account only with @needs_account: other nodes than home may lack it.
 */
int admission_check(struct mosixd *d, uint32_t uid, bool needs_account, struct err *e);
/* Returns what is known of the account, or NULL. It is valid until the event loop runs again. */
const Mosix__Admission *admission_account(uint32_t uid);

/* Outdates all answers. */
void admission_reload(void);
void admission_free(void);

#endif
