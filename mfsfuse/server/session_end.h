/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends the sessions whose clients have stayed away, in all layers. */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_END_H
#define MOSIX_MFSFUSE_SERVER_SESSION_END_H

/* Frees the sessions whose grace period is over. Call this every few seconds. */
void sessions_expire(void);

#endif
