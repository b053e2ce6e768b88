/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the executing side share among themselves. */
#ifndef MOSIX_DAEMON_GUESTS_GUESTS_PRIV_H
#define MOSIX_DAEMON_GUESTS_GUESTS_PRIV_H

#include "common/net/channel.h"
#include "daemon/guests/guests.h"
#include "daemon/guests/usage.h"

struct local_socket;
struct sample_of_jobs;
struct tcp_bytes;

struct sample_of_net {
	struct tcp_bytes *tcp; /* NULL = not known */
	int64_t at_ms;         /* of the last look */
	unsigned int retry;    /* ticks */
	bool failed;           /* said so */
};

/* What a copy sends and receives. */
struct net_use {
	uint64_t group;                 /* number of its group; 0 = not known yet */
	uint64_t bytes, rate;           /* since its start; bytes/s, smoothed */
	uint64_t told_bytes, told_rate; /* to its guest; KiB/s */
	bool looked;
	bool heard; /* what the guest had from the daemon before this one */
};

struct guests {
	struct guest *table;
	struct local_socket *socket;
	bool settled;
	struct sample_of_net net;
	uint64_t jobs_usec; /* CPU time of all jobs at the last sample */
};

/* guests.c */
struct guest *guest_add(struct mosixd *d, uint64_t job, uint32_t gen);
void guest_drop(struct guest *g);
void guest_watch(struct guest *g);
void guest_save(const struct guest *g);

/* guest_link.c: the connection to a guest process; @fd is taken */
int guest_connect(struct guest *g, int fd);
int guest_socket_new(struct mosixd *d, struct err *e);

/* end.c: what happens when the process or the copy is gone */
void guest_gone(struct guest *g);
void guest_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents);
/* Gives it some seconds to dial back. */
void guest_expect_back(struct guest *g);
/* As its home has said last, if it runs and does not move. */
void guest_apply_freezer(const struct guest *g);
void guest_report_exited(struct guest *g);
/* The process is to end by itself now, and then to be forgotten. */
void guest_leave(struct guest *g);
/* The copy ended; takes @exited. */
void guest_ended(struct guest *g, Mosix__GuestExited *exited);

/* restart.c */
int guests_recover(struct mosixd *d);
void guests_check_settled(struct mosixd *d);

/* dead_home.c */
/* Freezes the copies of @home, or kills them if their time has @expired. */
void guests_home_lost(struct node *home, bool expired);
/* Its home has said that the copy is the job: if it was frozen because home was dead, it goes on.
 */
void guest_home_is_back(struct guest *g);

/* user_settings.c */
void guest_word_done(struct guest_word *w);

/* home_messages.c */
void guests_send_list(struct mosixd *d, uint32_t home);
/* Asks home for a new path of the job link. */
void guest_ask_link(struct guest *g);

/* usage.c, once a second */
void sample_jobs_tick(struct mosixd *d, struct sample_of_jobs *ret);
void sample_jobs_log(struct mosixd *d);
/* Returns NULL when out of memory. */
struct net_use *sample_job_net(struct guest *g);

/* traffic.c */
void sample_net_tick(struct mosixd *d, int64_t now_ms);
void sample_net_heard(struct guest *g, const Mosix__GuestStats *m);
void sample_net_free(struct mosixd *d);

/* checkpoint.c */
int guests_on_save(struct mosixd *d, uint32_t from, Mosix__CheckpointOrder *m);
int guests_on_lease(struct mosixd *d, uint32_t from, Mosix__Lease *m);
int guest_on_saved(struct guest *g, const struct chan_frame *f);
int guest_on_lease_request(struct guest *g, const struct chan_frame *f);
/* Ends the checkpoint under way, as home or the guest process is gone. */
void guest_cancel_save(struct guest *g);

#endif
