/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts what the daemon has done since its start. Each part increments its own counters in
 * struct mosixd; daemon/api/metrics.c prints them.
 */
#ifndef MOSIX_DAEMON_BASE_COUNTERS_H
#define MOSIX_DAEMON_BASE_COUNTERS_H

#include <stdint.h>

#include "policy/balance/balance.h"

#define HISTOGRAM_BUCKETS 12

/* A histogram of seconds. The last bucket has no upper bound. */
struct histogram {
	const double *bounds; /* HISTOGRAM_BUCKETS - 1 rising values, in static storage */
	uint64_t count[HISTOGRAM_BUCKETS];
	double sum;
};

enum job_result { JOB_DONE, JOB_FAILED, JOB_KILLED, JOB_TIMED_OUT, JOB_LOST, JOB_RESULTS };
extern const char *const job_result_names[JOB_RESULTS];

struct counters {
	uint64_t started[2];  /* jobs of this home: [here, elsewhere] */
	uint64_t moves[2][2]; /* of their moves: [by balancing, by a user][failed, done] */
	uint64_t parkings[2], resumes[2]; /* of those jobs: [failed, done] */
	uint64_t checkpoints[2];          /* likewise */
	uint64_t move_bytes;
	uint64_t grants, retries, time_limits;
	struct histogram queue_wait;
	struct histogram move_duration, move_downtime;
	uint64_t ended[JOB_RESULTS], ended_cpu_usec, ended_gpu_usec;
	double ended_byte_seconds;
	uint64_t end_commands[2]; /* of --on-end: [failed, done] */
	uint64_t decisions[BALANCE_REASONS];
	uint64_t memory_freezes, memory_parks, memory_unbounded; /* policy/memory/shortage.h */
	uint64_t job_tcp_bytes;  /* sent and received by jobs on this node */
	uint64_t relay_bytes[2]; /* [received, sent] */
	uint64_t relay_passed_on, relay_dropped, relay_refused; /* packets; see RelayUsage */
	uint64_t gossip_bytes[2];                               /* [received, sent] */
	uint64_t gossip_datagrams[2];
	uint64_t gossip_refused; /* forged or replayed datagrams */
};

void counters_init(struct counters *c);
void histogram_add(struct histogram *h, double seconds);

#endif
