/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each peer that is in use has a thread, which keeps its session with the server. */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_THREAD_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_THREAD_H

/* Runs that thread; @arg is the peer. */
void *peer_thread(void *arg);
/* While @on, no peer begins to connect. */
void peers_hold_connections(bool on);

#endif
