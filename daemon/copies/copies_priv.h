/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and functions that only the files of daemon/copies/ share. Other parts use copies.h. */
#ifndef MOSIX_DAEMON_COPIES_COPIES_PRIV_H
#define MOSIX_DAEMON_COPIES_COPIES_PRIV_H

#include "common/net/channel.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/usage.h"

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
struct copy_traffic {
	uint64_t cgroup_id;             /* cgroup id; 0 = not known yet */
	uint64_t bytes, rate;           /* total since its start; bytes/s, smoothed */
	uint64_t sent_bytes, sent_rate; /* last sent to the guest; the rate in KiB/s */
	uint64_t relayed;               /* bytes that the relay has reported since the last tick */
	bool sampled;
	bool has_earlier_bytes; /* @bytes includes the count that the guest kept from an earlier
				   daemon */
};

struct copies {
	struct copy *table;
	unsigned int foreign_count; /* copies of other homes that have not ended */
	struct local_socket *socket;
	bool all_known; /* every copy from an earlier daemon is accounted for */
	struct traffic_sampler traffic;
	uint64_t jobs_usec;  /* CPU time of all jobs at the last sample */
	int32_t newest_nice; /* of the job that has started last */
};

/* creation.c */
struct copy *copy_add(struct mosixd *d, uint64_t job, uint32_t gen);
/* Removes the copy from the table and frees it, but leaves its record, cgroup and process. */
void copy_drop(struct copy *c);
/* Watches the pidfd for the exit of the guest. */
void copy_watch_guest(struct copy *c);
/* Removes the record of a copy that has ended for good, and frees it. Returns NULL. */
struct copy *copy_free(struct copy *c);

/* copies.c */
bool copy_is_live_and_foreign(const struct copy *c);
/* Returns "HOME.SEQ.GEN", such as "1.17.2", in a static buffer. */
const char *copy_title(const struct copy *c);
bool copy_parse_title(const char *text, uint64_t *ret_job, uint32_t *ret_gen);
/* Hands an accepted image connection to the guest that waits for @token. Takes @fd. */
void copies_take_bulk(struct mosixd *d, const uint8_t token[PREAMBLE_TOKEN], int fd);
/* Sends the guest a message whose body only names its copy (GuestRef). */
int copy_send_ref(struct copy *c, uint16_t type);

/* guest_connection.c; copy_connect_guest() takes @fd */
int copy_connect_guest(struct copy *c, int fd);
int guest_socket_new(struct mosixd *d, struct err *e);

/* end.c */
/* Notes a SIGKILL for the job, which home repeats until it has worked. Enforces it at last. */
void copy_on_sigkill(struct copy *c);
/* Starts to clean up a copy whose guest has exited. */
void copy_on_guest_gone(struct copy *c);
void copy_on_timer(struct ev_loop *loop, struct ev_timer *w, int revents);
/* Gives the guest a few seconds to reconnect, after which the copy is killed. */
void copy_await_guest(struct copy *c);
void copy_report_exited(struct copy *c);
/* Marks the copy as ended and reports that to its home. Takes @exited. */
void copy_ended(struct copy *c, Mosix__GuestExited *exited);

/* dead_home.c */
/* Freezes the copies of @home, or kills them if their time has @expired. */
void copies_home_lost(struct node *home, bool expired);
/*
 * Thaws a copy that was frozen because its home was dead. Call it when home has confirmed that the
 * copy is still the job.
 */
void copy_home_is_back(struct copy *c);

/* user_settings.c */
int copies_on_settings(struct mosixd *d, uint32_t from, Mosix__GuestSettings *m);
/* Freezes or thaws a running copy as its home last ordered. */
void copy_apply_freezer(const struct copy *c);
void copy_settings_done(struct copy_settings *w);

/* home_messages.c */
/* Handlers of messages from a copy's home. They return a negative errno for an invalid message. */
int copies_on_start(struct mosixd *d, uint32_t from, Mosix__GuestStart *m);
int copies_on_exited_ack(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
int copies_on_signal(struct mosixd *d, uint32_t from, Mosix__GuestSignal *m);
int copies_on_kill(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
int copies_on_check_request(struct mosixd *d, uint32_t from, Mosix__GuestCheckRequest *m);
int copies_on_name_reply(struct mosixd *d, uint32_t from, Mosix__NameLookup *m);
int copies_on_pull_declined(struct mosixd *d, uint32_t from, Mosix__Pull *m);
int copies_on_kill_order(struct mosixd *d, uint32_t from, Mosix__Kill *m);
int copies_on_kill_answer(struct mosixd *d, uint32_t from, Mosix__Kill *m);
int copies_on_list_request(struct mosixd *d, uint32_t from, Mosix__ProcessList *m);
int copies_on_link_up(struct mosixd *d, uint32_t from, Mosix__LinkUp *m);
int copies_on_link_down(struct mosixd *d, uint32_t from, Mosix__GuestRef *m);
int copies_on_link(struct mosixd *d, uint32_t from, const struct raw_message *m);
/* Marks the links to the homes of all copies as needed. */
void copies_mark_links(struct mosixd *d);
void copies_node_up(struct node *n);
void copies_node_down(struct node *n);
void copies_send_list(struct mosixd *d, uint32_t home);
/* Asks home for a new path of the job link. */
void copy_request_link(struct copy *c);

/* usage.c */
void copy_usage_on_start(struct copy *c, const Mosix__JobSpec *spec);
/* Call it when work on the copy begins, so that the jobs stop giving way at once. */
void copy_usage_on_change(const struct copy *c);
/* Takes a report of the guest. */
void copy_usage_on_stats(struct copy *c, const Mosix__GuestStats *m);
void copy_usage_free(struct copy *c);
/* Runs once a second; adds what the running copies demand and use to @ret. */
void copies_sample_usage(struct mosixd *d, struct sample_of_jobs *ret);
void copies_log_usage(struct mosixd *d);
/* Returns NULL when out of memory. */
struct copy_traffic *copy_usage_traffic(struct copy *c);

/* traffic.c */
void copies_sample_traffic(struct mosixd *d, int64_t now_ms);
void copy_traffic_on_stats(struct copy *c, const Mosix__GuestStats *m);

/* checkpoint.c */
int copies_on_checkpoint_request(struct mosixd *d, uint32_t from, Mosix__CheckpointRequest *m);
int copies_on_lease_grant(struct mosixd *d, uint32_t from, Mosix__Lease *m);
int copy_on_checkpoint_result(struct copy *c, const Mosix__CheckpointResult *m);
int copy_on_lease_request(struct copy *c, const Mosix__Lease *m);
/* Cancels the checkpoint in progress, for example because home or the guest is gone. */
void copy_cancel_save(struct copy *c);

#endif
