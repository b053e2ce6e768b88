/* SPDX-License-Identifier: GPL-2.0-or-later */
/* State and functions that only the files of daemon/network/ share. Other parts use network.h. */
#ifndef MOSIX_DAEMON_NETWORK_NETWORK_PRIV_H
#define MOSIX_DAEMON_NETWORK_NETWORK_PRIV_H

#include "common/net/job_address.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/jobs.h"

struct agent_check;
struct conn;
struct reservation;

/* A program that the daemon has started, until it is reaped. */
struct helper {
	struct process process;
	struct ev_io ended;
};

struct network {
	struct conn *relay; /* NULL while the relay restarts */
	struct helper relay_process;
	struct ev_timer relay_timer; /* expires at the next attempt to reach or start it */
	int64_t relay_since_ms;

	struct pool pool;         /* the pool that is in use */
	struct pool running_pool; /* the pool for which mosix-gateway was last started */
	struct pool ready_pool;   /* the pool for which mosix-gateway has last succeeded */
	struct reservation *ports;

	struct helper gateway;
	int gateway_error_fd;
	uint64_t gateway_runs; /* counts the runs that have started */
	bool gateway_is_stale; /* another run must follow */
	int64_t gateway_ms;    /* when the last run began */
	bool gateway_failed;
	struct ev_timer gateway_soon;

	struct agent_check *agent;
};

/* True if the job has its own network and has not ended. */
static inline bool job_has_network(const struct job *j)
{
	return j->spec && j->spec->network && j->spec->network->address && !job_has_ended(j);
}

/* relay_process.c */
void relay_start(struct mosixd *d);
void relay_stop(struct mosixd *d);
/* Sends the relay the nodes, the key, the pool and all routes. */
void relay_configure(struct mosixd *d);
/* Tells the relay that the job runs on @node, or has ended if that is 0. */
void relay_route(struct job *j, uint32_t node);
/* Hands the relay an accepted connection whose preamble has been read. Takes @fd. */
void relay_take_connection(struct mosixd *d, int fd);

/* addresses.c */
/* Gives a new job its address and its resolv.conf. */
int address_assign(struct job *j, struct err *e);

/* ports.c */
/* Reserves the ports of a new job, and chooses those that its user has left open. */
int ports_reserve(struct job *j, struct err *e);
/* Releases the ports of jobs that have ended, without waiting for the gateway. */
void ports_release_abandoned(struct mosixd *d);
/* Releases the ports that no job publishes, and lists the others with their jobs in @ret. */
int ports_list(struct mosixd *d, Mosix__GatewayConfig *ret);
void ports_free(struct mosixd *d);

/* gateway.c */
void gateway_init(struct mosixd *d);
void gateway_done(struct mosixd *d);
/* Has mosix-gateway run soon. */
void gateway_update(struct mosixd *d);
/* True if the rules change with the start and the end of @j, which has its own network. */
bool gateway_has_rules_for(const struct job *j);
/* Starts a new job once the gateway is ready for it. */
void gateway_begin_job(struct job *j);
/* Runs once a second. Repeats the last run now and then: a firewall may have removed our rules. */
void gateway_tick(struct mosixd *d);

/* replicas.c */
int replicas_on_serving(struct mosixd *d, uint32_t from, Mosix__GuestServing *m);
void replicas_on_signal(struct job *j, uint32_t signal);
/* Brings the weights up to date, and releases the signals of replicas without clients. */
void replicas_update(struct mosixd *d);
/* Returns the weight that a job deserves now, whether it is a replica or not; 0 if it has none. */
uint32_t replica_weight(const struct job *j);

/* agent_check.c */
/* Starts, moves or stops the listener as the configuration says. */
void agent_check_listen(struct mosixd *d);
void agent_check_free(struct mosixd *d);

#endif
