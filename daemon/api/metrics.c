/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Defines every metric and prints its value, for "mosixctl metrics" and for the HTTP server, which
 * this file starts and stops. A node reports on itself only, because monitoring can ask each node.
 * For the other nodes it gives just their number per state and the age of their load data.
 */
#include "daemon/api/metrics.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/number.h"
#include "daemon/api/metrics_write.h"
#include "daemon/api/report.h"
#include "daemon/api/requests.h"
#include "daemon/base/acceptor.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/confined_helper.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/jobs.h"
#include "daemon/mfs/mfs.h"
#include "daemon/sample/sample.h"

/* ------------------------------------------------------------------ this node */

static void write_gauge(struct metrics_write *w, const char *name, const char *unit, double value,
			const char *help)
{
	metrics_family(w, name, "gauge", unit, help);
	metrics_sample(w, value, "");
}

static void write_build(struct mosixd *d, struct metrics_write *w)
{
	const struct map_node *self = &d->config.own_node;
	char number[16];

	snprintf(number, sizeof(number), "%u", d->config.self);
	metrics_family(w, "mosix_node", "info", NULL,
		       "Number and name of this node, and versions of its software.");
	metrics_sample(w, 1, "_info", "node", number, "name", self->name, "version",
		       d->own_info->version ? d->own_info->version : "", "kernel",
		       d->own_info->kernel ? d->own_info->kernel : "");
	write_gauge(w, "mosix_uptime_seconds", "seconds",
		    (double)(clock_usec() - d->started_usec) / 1e6,
		    "How long mosixd has been running.");
}

static void write_flags(struct metrics_write *w, uint32_t flags)
{
	static const struct {
		uint32_t flag;
		const char *name;
	} names[] = {
		{NODE_NO_GUESTS, "no_guests"},
		{NODE_DRAINING, "draining"},
		{NODE_NO_MOVES, "no_moves"},
		{NODE_OWNER_BUSY, "owner_busy"},
		{NODE_MEMORY_LOW, "memory_low"},
		{NODE_NO_BALANCE, "no_balance"},
		{NODE_FULL, "full"},
	};

	metrics_family(w, "mosix_node_flag", "gauge", NULL,
		       "1 if the node advertises this flag, otherwise 0.");
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		metrics_sample(w, flags & names[i].flag ? 1 : 0, "", "flag", names[i].name);
}

static void write_load(struct mosixd *d, struct metrics_write *w)
{
	Mosix__Load l = MOSIX__LOAD__INIT;

	advertised_load_fill(d, 0, &l);
	write_gauge(w, "mosix_load", NULL, l.load / 100.0,
		    "Load of the node; 1 means one busy process per standard CPU.");
	write_gauge(w, "mosix_cpus", NULL, l.cpus / 1000.0, "CPUs that the node may use.");
	write_gauge(w, "mosix_cpu_speed_ratio", "ratio", l.speed / 10000.0,
		    "Speed of each CPU; 1 is the standard CPU.");
	write_gauge(w, "mosix_runnable_tasks", "tasks", l.runnable / 1000.0,
		    "Tasks that are running or waiting for a CPU.");
	write_gauge(w, "mosix_memory_size_bytes", "bytes", (double)l.memory_total,
		    "Memory that the node may use.");
	write_gauge(w, "mosix_memory_free_bytes", "bytes", (double)l.memory_free,
		    "Memory that is available without harm to running work.");
	write_gauge(w, "mosix_gpus", NULL, (double)d->own_info->n_gpus, "Usable GPUs of the node.");
	write_gauge(w, "mosix_free_gpus", NULL, l.gpus_free, "GPUs that no job holds.");
	write_flags(w, l.flags);
}

static void write_pressure(struct mosixd *d, struct metrics_write *w)
{
	const struct sample_details *m = sample_details(d);

	metrics_family(w, "mosix_pressure_ratio", "gauge", "ratio",
		       "Share of the last second in which tasks waited for the resource; 0 if the "
		       "kernel does not report it.");
	metrics_sample(w, m->pressure.cpu / 1000.0, "", "resource", "cpu");
	metrics_sample(w, m->pressure.memory / 1000.0, "", "resource", "memory");
	metrics_sample(w, m->pressure.io / 1000.0, "", "resource", "io");
	write_gauge(w, "mosix_swap_size_bytes", "bytes", (double)m->swap_total * (1 << 20),
		    "Swap that the node may use.");
	write_gauge(w, "mosix_swap_free_bytes", "bytes", (double)m->swap_free * (1 << 20),
		    "Swap that is still free.");
	metrics_family(w, "mosix_memory_actions", "counter", NULL,
		       "Times that a lack of memory made this node freeze a job, ask to park one, "
		       "or leave one to the kernel.");
	metrics_sample(w, (double)d->counters.memory_freezes, "_total", "action", "freeze");
	metrics_sample(w, (double)d->counters.memory_parks, "_total", "action", "park");
	metrics_sample(w, (double)d->counters.memory_unbounded, "_total", "action", "give_up");
}

/* ------------------------------------------------------------------ jobs and moves */

static void write_jobs(struct mosixd *d, struct metrics_write *w)
{
	unsigned int all = 0, here = 0;

	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		/* An ended job stays in the table until its deputy has taken the exit status. */
		if (job_has_ended(j))
			continue;
		all++;
		here += j->copy.node == d->config.self;
	}
	metrics_family(w, "mosix_jobs", "gauge", NULL, "Jobs whose home is this node.");
	metrics_sample(w, here, "", "where", "here");
	metrics_sample(w, all - here, "", "where", "elsewhere");
	write_gauge(w, "mosix_guests", NULL, copies_count_foreign(d),
		    "Jobs of other nodes that run here.");
	metrics_family(w, "mosix_job_starts", "counter", NULL,
		       "Jobs started with this node as their home.");
	metrics_sample(w, (double)d->counters.started[0], "_total", "where", "here");
	metrics_sample(w, (double)d->counters.started[1], "_total", "where", "elsewhere");
	metrics_family(w, "mosix_job_network_bytes", "counter", "bytes",
		       "Bytes that jobs sent and received while they ran here: "
		       "over TCP, or all on their own networks.");
	metrics_sample(w, (double)d->counters.job_tcp_bytes, "_total");
}

static void write_counter(struct metrics_write *w, const char *name, uint64_t value,
			  const char *help)
{
	metrics_family(w, name, "counter", NULL, help);
	metrics_sample(w, (double)value, "_total");
}

static void write_queue(struct mosixd *d, struct metrics_write *w)
{
	struct job_counts counts = {0};

	PUBLISH(d, count_jobs, d, &counts);
	write_gauge(w, "mosix_waiting_jobs", NULL, counts.waiting,
		    "Jobs in the queue of this home.");
	write_gauge(w, "mosix_parked_jobs", NULL, counts.parked, "Parked jobs of this home.");
	metrics_family(w, "mosix_queue_wait_seconds", "histogram", "seconds",
		       "Time from the submission of this home's jobs to their start.");
	metrics_histogram(w, &d->counters.queue_wait);
	write_counter(w, "mosix_grants", d->counters.grants,
		      "Times that this node has offered room to a home.");
	write_counter(w, "mosix_job_retries", d->counters.retries,
		      "Failed or lost jobs of this home that went back into the queue.");
	write_counter(w, "mosix_job_timeouts", d->counters.time_limits,
		      "Jobs of this home that reached their time limit.");
}

static void write_results(struct metrics_write *w, const char *name, const uint64_t counts[2],
			  const char *help)
{
	metrics_family(w, name, "counter", NULL, help);
	for (int done = 0; done < 2; done++)
		metrics_sample(w, (double)counts[done], "_total", "result",
			       done ? "done" : "failed");
}

static void write_checkpoints(struct mosixd *d, struct metrics_write *w)
{
	unsigned int unsaved = 0;

	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		unsaved += !job_has_ended(j) && j->checkpoints.problem;
	write_gauge(w, "mosix_unsaved_jobs", NULL, unsaved,
		    "Jobs of this home whose last periodic checkpoint has failed.");
	write_results(w, "mosix_checkpoints", d->counters.checkpoints,
		      "Checkpoints of this home's jobs.");
	write_results(w, "mosix_parkings", d->counters.parkings,
		      "Tries to park a job of this home.");
	write_results(w, "mosix_resumes", d->counters.resumes,
		      "Tries to resume a parked job of this home.");
}

static void write_moves(const struct counters *m, struct metrics_write *w)
{
	metrics_family(w, "mosix_moves", "counter", NULL, "Moves of jobs whose home is this node.");
	for (int user = 0; user < 2; user++)
		for (int done = 0; done < 2; done++)
			metrics_sample(w, (double)m->moves[user][done], "_total", "by",
				       user ? "user" : "balance", "result",
				       done ? "done" : "failed");
	metrics_family(w, "mosix_move_duration_seconds", "histogram", "seconds",
		       "Total duration of successful moves.");
	metrics_histogram(w, &m->move_duration);
	metrics_family(w, "mosix_move_downtime_seconds", "histogram", "seconds",
		       "How long jobs were frozen during successful moves.");
	metrics_histogram(w, &m->move_downtime);
	metrics_family(w, "mosix_move_bytes", "counter", "bytes",
		       "Bytes sent in successful moves.");
	metrics_sample(w, (double)m->move_bytes, "_total");
	metrics_family(w, "mosix_decisions", "counter", NULL,
		       "Decisions of this node's balancer, by reason.");
	for (int i = 0; i < BALANCE_REASONS; i++)
		metrics_sample(w, (double)m->decisions[i], "_total", "reason",
			       balance_reason_name((enum balance_reason)i));
}

/* ------------------------------------------------------------------ the cluster */

static void write_ends(const struct counters *c, struct metrics_write *w)
{
	metrics_family(w, "mosix_job_ends", "counter", NULL, "Ended jobs whose home is this node.");
	for (int i = 0; i < JOB_RESULTS; i++)
		metrics_sample(w, (double)c->ended[i], "_total", "result", job_result_names[i]);
	metrics_family(w, "mosix_usage_cpu_seconds", "counter", "seconds",
		       "CPU time of the ended jobs of this home, on all nodes.");
	metrics_sample(w, (double)c->ended_cpu_usec / 1e6, "_total");
	metrics_family(w, "mosix_usage_gpu_seconds", "counter", "seconds",
		       "GPUs of the ended jobs of this home, times how long they were held.");
	metrics_sample(w, (double)c->ended_gpu_usec / 1e6, "_total");
	metrics_family(w, "mosix_usage_memory_byte_seconds", "counter", "seconds",
		       "Resident memory of the ended jobs of this home, times its duration.");
	metrics_sample(w, c->ended_byte_seconds, "_total");
	write_results(w, "mosix_end_commands", c->end_commands, "Commands of mosix-run --on-end.");
}

static void write_members(struct mosixd *d, struct metrics_write *w)
{
	unsigned int count[GOSSIP_STATES] = {0}, age_count = 0;
	uint32_t age, age_max = 0;
	uint64_t age_sum = 0;

	for (struct node *n = nodes_first(d); n; n = n->hh.next) {
		if (!node_is_listed(n))
			continue;
		count[report_state(n)]++;
		if (!report_age(n, &age))
			continue;
		age_count++;
		age_sum += age;
		age_max = age > age_max ? age : age_max;
	}
	metrics_family(w, "mosix_members", "gauge", NULL,
		       "Nodes of the cluster by state, including this one.");
	for (int i = 0; i < GOSSIP_STATES; i++)
		metrics_sample(w, count[i], "", "state", gossip_state_name((enum gossip_state)i));
	write_gauge(w, "mosix_news_age_mean_seconds", "seconds",
		    age_count ? (double)age_sum / age_count / 1e3 : 0.0,
		    "Mean age of the load data about other nodes.");
	write_gauge(w, "mosix_news_age_max_seconds", "seconds", age_max / 1e3,
		    "Age of the oldest load data about another node.");
}

static void write_gossip(struct mosixd *d, struct metrics_write *w)
{
	const struct counters *m = &d->counters;

	write_gauge(w, "mosix_gossip_health", NULL, gossip_io_health(d),
		    "How slow the node believes it is; gossip timeouts are multiplied by 1 plus "
		    "this value.");
	metrics_family(w, "mosix_gossip_bytes", "counter", "bytes", "Bytes in gossip datagrams.");
	metrics_sample(w, (double)m->gossip_bytes[0], "_total", "direction", "received");
	metrics_sample(w, (double)m->gossip_bytes[1], "_total", "direction", "sent");
	metrics_family(w, "mosix_gossip_datagrams", "counter", NULL,
		       "Gossip datagrams sent and received.");
	metrics_sample(w, (double)m->gossip_datagrams[0], "_total", "direction", "received");
	metrics_sample(w, (double)m->gossip_datagrams[1], "_total", "direction", "sent");
	metrics_family(
		w, "mosix_gossip_refused_datagrams", "counter", NULL,
		"Datagrams refused because they were replayed or not sealed with the cluster key.");
	metrics_sample(w, (double)m->gossip_refused, "_total");
}

static void write_relay(const struct counters *m, struct metrics_write *w)
{
	metrics_family(w, "mosix_relay_bytes", "counter", "bytes",
		       "Bytes that the relay exchanged with other nodes for jobs' own networks.");
	metrics_sample(w, (double)m->relay_bytes[0], "_total", "direction", "received");
	metrics_sample(w, (double)m->relay_bytes[1], "_total", "direction", "sent");
	metrics_family(
		w, "mosix_relay_detour_packets", "counter", NULL,
		"Packets between jobs on two other nodes that passed through their home here.");
	metrics_sample(w, (double)m->relay_passed_on, "_total");
	metrics_family(w, "mosix_relay_dropped_packets", "counter", NULL,
		       "Packets that the relay could not deliver, or that a job may not send.");
	metrics_sample(w, (double)m->relay_dropped, "_total", "reason", "no_way");
	metrics_sample(w, (double)m->relay_refused, "_total", "reason", "forbidden");
}

static void write_served(const Mosix__MfsServerStats *m, struct metrics_write *w)
{
	/* mosix-mfsd reports once a second; there is no data until its first report. */
	if (!m || !m->n_rows)
		return;
	metrics_family(w, "mosix_mfs_requests", "counter", NULL,
		       "File requests from other nodes since mosix-mfsd started.");
	for (size_t i = 0; i < m->n_rows; i++)
		metrics_sample(w, (double)m->rows[i]->count, "_total", "request",
			       m->rows[i]->request ? m->rows[i]->request : "");
}

/* mosix-mfs reports the views of one server next to each other. */
static void write_round_trips(struct mosixd *d, struct metrics_write *w)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;

	mfs_fill_reply(d, &m);
	if (m.n_mfs_servers)
		metrics_family(w, "mosix_mfs_round_trips", "counter", NULL,
			       "Round trips to file servers for which programs here have waited.");
	for (size_t i = 0; i < m.n_mfs_servers;) {
		const uint32_t node = m.mfs_servers[i]->node;
		uint64_t sum = 0;
		char server[16];

		for (; i < m.n_mfs_servers && m.mfs_servers[i]->node == node; i++)
			sum += m.mfs_servers[i]->requests;
		snprintf(server, sizeof(server), "%u", node);
		metrics_sample(w, (double)sum, "_total", "server", server);
	}
}

/* ------------------------------------------------------------------ the daemon itself */

static double resident_bytes(void)
{
	_cleanup_free_ char *text = NULL;

	if (file_read_at(AT_FDCWD, "/proc/self/statm", 256, &text, NULL) < 0)
		return 0;
	/* The second number counts the resident pages. */
	return (double)number_after(text, " ", 10) * (double)sysconf(_SC_PAGESIZE);
}

static void write_process(struct metrics_write *w)
{
	struct rusage u;

	if (getrusage(RUSAGE_SELF, &u) == 0) {
		metrics_family(w, "process_cpu_seconds", "counter", "seconds",
			       "CPU time of mosixd.");
		metrics_sample(w,
			       (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) +
				       (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1e6,
			       "_total");
	}
	write_gauge(w, "process_resident_memory_bytes", "bytes", resident_bytes(),
		    "Resident memory of mosixd.");
}

/* ------------------------------------------------------------------ text */

/* Returns all metrics as text, which the caller frees, or NULL when out of memory. */
static char *metrics_text(struct mosixd *d, enum metrics_format format)
{
	struct metrics_write w = {.format = format};
	char *text = NULL;
	size_t len;
	bool failed;

	w.f = open_memstream(&text, &len);
	if (!w.f)
		return NULL;
	write_build(d, &w);
	write_load(d, &w);
	write_pressure(d, &w);
	write_jobs(d, &w);
	write_queue(d, &w);
	write_checkpoints(d, &w);
	write_moves(&d->counters, &w);
	write_ends(&d->counters, &w);
	write_members(d, &w);
	write_gossip(d, &w);
	write_relay(&d->counters, &w);
	write_served(mfs_served(d), &w);
	write_round_trips(d, &w);
	write_process(&w);
	metrics_end(&w);
	failed = ferror(w.f);
	if (fclose(w.f) || failed) {
		free(text);
		return NULL;
	}
	return text;
}

void metrics_answer(struct mosixd *d, const struct requester *who, enum metrics_format format)
{
	_cleanup_free_ char *text = metrics_text(d, format);
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!text) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	m.metrics = text;
	request_answer(d, who, &m);
}

/* ------------------------------------------------------------------ by HTTP */

#define HTTP_BACKLOG 16

static struct {
	struct confined_helper *helper;
	struct sockaddr_in address;
} http;

static int answer_helper(struct mosixd *d, uint8_t format)
{
	_cleanup_free_ char *text =
		metrics_text(d, format == METRICS_PROMETHEUS ? METRICS_PROMETHEUS : METRICS_OPEN);

	return text ? memfd_from("metrics", text, strlen(text)) : -ENOMEM;
}

void metrics_listen(struct mosixd *d)
{
	static const struct helper_kind kind = {"mosix-metrics", answer_helper};
	const struct sockaddr_in *want = &d->config.conf.metrics_listen;
	int fd;

	if (http.helper && http.address.sin_port == want->sin_port &&
	    http.address.sin_addr.s_addr == want->sin_addr.s_addr)
		return;
	http.helper = confined_helper_stop(http.helper);
	http.address = *want;
	if (!want->sin_port)
		return;
	fd = tcp_listen(&http.address, HTTP_BACKLOG);
	if (fd >= 0)
		http.helper = confined_helper_new(d, &kind, fd);
	if (!http.helper)
		log_err("Cannot serve metrics on %s:%u: %s; [metrics] listen in mosixd.conf must "
			"be an "
			"address of this node with a free port",
			inet_ntoa(want->sin_addr), ntohs(want->sin_port),
			strerror(fd < 0 ? -fd : ENOMEM));
}

void metrics_free(struct mosixd *d)
{
	http.helper = confined_helper_stop(http.helper);
}
