/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and functions that only the files of daemon/guests/ share. Other parts use guests.h. */
#ifndef MOSIX_DAEMON_GUESTS_GUESTS_PRIV_H
#define MOSIX_DAEMON_GUESTS_GUESTS_PRIV_H

#include "common/net/channel.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/guests/guests.h"
#include "daemon/guests/usage.h"

struct local_socket;
struct node;
struct sample_of_jobs;
struct tcp_bytes;

struct traffic_sampler {
	struct tcp_bytes *tcp; /* NULL while traffic cannot be measured */
	int64_t at_ms;         /* time of the last sample */
	unsigned int retry;    /* ticks until the next attempt */
	bool failed;           /* a failure has been logged */
};

/* The TCP traffic of one copy. */
struct guest_traffic {
	uint64_t cgroup_id;             /* cgroup id; 0 = not known yet */
	uint64_t bytes, rate;           /* total since its start; bytes/s, smoothed */
	uint64_t sent_bytes, sent_rate; /* last sent to the guest; the rate in KiB/s */
	uint64_t relayed;               /* bytes that the relay has reported since the last tick */
	bool sampled;
	bool has_earlier_bytes; /* @bytes includes the count that the guest kept from an earlier
				   daemon */
};

struct guests {
	struct guest *table;
	struct local_socket *socket;
	bool all_known; /* every copy from an earlier daemon is accounted for */
	struct traffic_sampler traffic;
	uint64_t jobs_usec; /* CPU time of all jobs at the last sample */
};

/* guests.c */
struct guest *guest_add(struct mosixd *d, uint64_t job, uint32_t gen);
/* Removes the copy from the table and frees it, but leaves its record, cgroup and process. */
void guest_drop(struct guest *g);
/* Watches the pidfd for the exit of the guest. */
void guest_watch(struct guest *g);
/* Removes the record of a copy that has ended for good, and frees it. Returns NULL. */
struct guest *guest_free(struct guest *g);
/* Returns "HOME.SEQ.GEN", such as "1.17.2", in a static buffer. */
const char *guest_title(const struct guest *g);
void guest_cgroup(const struct guest *g, char *ret, size_t size);
/* Thaws the copy, whose interrupted system calls then continue. Returns 0 or a negative errno. */
int guest_thaw(const struct guest *g);
/* Hands an accepted image connection to the guest that waits for @token. Takes @fd. */
void guests_take_bulk(struct mosixd *d, const uint8_t token[PREAMBLE_TOKEN], int fd);
/* Sends the guest a message whose body only names its copy (GuestRef). */
int guest_send_ref(struct guest *g, uint16_t type);

/* guest_connection.c; guest_connect() takes @fd */
int guest_connect(struct guest *g, int fd);
int guest_socket_new(struct mosixd *d, struct err *e);

/* end.c */
/* Kills the copy. Its home gets GuestExited once no process is left. */
void guest_kill(struct guest *g);
/* Notes a SIGKILL for the job, which home repeats until it has worked. Enforces it at last. */
void guest_on_sigkill(struct guest *g);
/* Starts to clean up a copy whose guest has exited. */
void guest_gone(struct guest *g);
void guest_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents);
/* Gives the guest a few seconds to reconnect, after which the copy is killed. */
void guest_await_reconnect(struct guest *g);
void guest_report_exited(struct guest *g);
/* Marks the copy as ended and reports that to its home. Takes @exited. */
void guest_ended(struct guest *g, Mosix__GuestExited *exited);

/* restart.c */
/* Sends all homes their lists, once, as soon as every inherited copy is accounted for. */
void guests_check_all_known(struct mosixd *d);

/* dead_home.c */
/* Freezes the copies of @home, or kills them if their time has @expired. */
void guests_home_lost(struct node *home, bool expired);
/*
 * Thaws a copy that was frozen because its home was dead. Call it when home has confirmed that the
 * copy is still the job.
 */
void guest_home_is_back(struct guest *g);

/* user_settings.c */
int guests_on_settings(struct mosixd *d, uint32_t from, Mosix__GuestSettings *m);
/* Freezes or thaws a running copy as its home last ordered. */
void guest_apply_freezer(const struct guest *g);
void guest_settings_done(struct guest_settings *w);

/* home_messages.c */
/* Handlers of messages from a copy's home. They return a negative errno for an invalid message. */
int guests_on_start(struct mosixd *d, uint32_t from, Mosix__GuestStart *m);
int guests_on_exited_ack(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
int guests_on_signal(struct mosixd *d, uint32_t from, Mosix__GuestSignal *m);
int guests_on_kill(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
int guests_on_check_request(struct mosixd *d, uint32_t from, Mosix__GuestCheckRequest *m);
int guests_on_link_up(struct mosixd *d, uint32_t from, Mosix__LinkUp *m);
int guests_on_link_down(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
int guests_on_link(struct mosixd *d, uint32_t from, const struct raw_message *m);
/* Marks the links to the homes of all copies as needed. */
void guests_mark_links(struct mosixd *d);
void guests_node_up(struct node *n);
void guests_node_down(struct node *n);
void guests_send_list(struct mosixd *d, uint32_t home);
/* Asks home for a new path of the job link. */
void guest_request_link(struct guest *g);

/* usage.c */
/* Takes a report of the guest. */
void guest_usage_on_stats(struct guest *g, const Mosix__GuestStats *m);
void guest_usage_free(struct guest *g);
/* Runs once a second; adds what the running copies demand and use to @ret. */
void guest_usage_tick(struct mosixd *d, struct sample_of_jobs *ret);
void guest_usage_log(struct mosixd *d);
/* Returns NULL when out of memory. */
struct guest_traffic *guest_usage_traffic(struct guest *g);

/* traffic.c */
void guest_traffic_tick(struct mosixd *d, int64_t now_ms);
void guest_traffic_on_stats(struct guest *g, const Mosix__GuestStats *m);
void guest_traffic_free(struct mosixd *d);

/* checkpoint.c */
int guests_on_checkpoint_request(struct mosixd *d, uint32_t from, Mosix__CheckpointRequest *m);
int guests_on_lease_grant(struct mosixd *d, uint32_t from, Mosix__Lease *m);
int guest_on_checkpoint_result(struct guest *g, const struct chan_frame *f);
int guest_on_lease_request(struct guest *g, const struct chan_frame *f);
/* Cancels the checkpoint in progress, for example because home or the guest is gone. */
void guest_cancel_save(struct guest *g);

#endif
