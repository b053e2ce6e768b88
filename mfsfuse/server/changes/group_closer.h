/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last close of a fanotify group that reports changes waits, beyond the reach of SIGKILL, for
 * the calls that a gate (gate.h) holds on the group's file systems. If mosix-mfsd waited there with
 * a gate still open, nobody might ever answer those calls.
 *
 * So each group has a holder: a socket in which a copy of the group waits unread. At an exit or
 * exec, Linux releases that copy only after all of the process's own descriptors, gates included.
 *
 * While mosix-mfsd runs, it has mosix-closer close the holders. That is a process, because an exec
 * would wait for a thread. It has no state, is replaced if it dies, and ends with mosix-mfsd.
 */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_GROUP_CLOSER_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_GROUP_CLOSER_H

struct group_holder {
	int socket;
	/* Stays open to show that no job has sent the descriptor (ckpt/movable/outsiders.h). */
	int sender;
};

#define GROUP_HOLDER_NONE ((struct group_holder){-1, -1})

/* Call this once, before the first gate and group. Returns 0 or a negative errno. */
int group_closer_start(void);
/* Makes *@h a holder for the new group @fan. Sets errno if it fails; close @h even then. */
bool group_closer_hold(int fan, struct group_holder *h);
/* Closes both without waiting. They may be -1 and GROUP_HOLDER_NONE. */
void group_closer_close(int fan, struct group_holder h);

#endif
