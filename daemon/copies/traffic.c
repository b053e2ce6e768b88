/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the TCP traffic of the copies on this node, once a second for usage.c. The daemon scans
 * the sockets of the node's network once for all jobs that share it; the relay reports on the
 * others. Each guest keeps its copy's count, because the guest outlives the daemon and reports to
 * home.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/log.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/sample/tcp_bytes.h"

#define RETRY_TICKS 60u /* after an error */

static void stop_measuring(struct traffic_sampler *s, int error)
{
	if (!s->failed)
		log_info("Cannot measure the network traffic of jobs: %s", strerror(-error));
	s->failed = true;
	s->retry = RETRY_TICKS;
	s->tcp = tcp_bytes_free(s->tcp);
}

static void start_measuring(struct traffic_sampler *s)
{
	int r;

	if (s->tcp)
		return;
	if (s->retry > 0) {
		s->retry--;
		return;
	}
	r = tcp_bytes_new(&s->tcp);
	if (r < 0)
		stop_measuring(s, r);
}

pid_t copy_find_process(const struct copy *c, pid_t inner)
{
	_cleanup_free_ pid_t *pids = NULL;
	char cgroup[PATH_MAX];
	pid_t found;

	copy_cgroup(c, cgroup, sizeof(cgroup));
	for (int i = tasks_list(cgroup, &pids) - 1; i >= 0; i--)
		if (proc_ns_pid(pids[i], &found) == 0 && found == inner)
			return pids[i];
	return 0;
}

uint64_t copy_cgroup_id(const struct copy *c)
{
	char path[CGROUP_PATH_MAX + 64];
	struct stat st;

	copy_cgroup(c, path, sizeof(path));
	return stat(path, &st) < 0 ? 0 : st.st_ino;
}

static size_t list_groups(struct mosixd *d, struct tcp_group *groups, size_t max)
{
	size_t count = 0;

	for (struct copy *c = copies_first(d); c && count < max; c = c->hh.next) {
		struct copy_traffic *u = copy_usage_traffic(c);

		if (!u)
			continue;
		if (!u->cgroup_id)
			u->cgroup_id = copy_cgroup_id(c);
		if (!u->cgroup_id)
			continue;
		groups[count++] = (struct tcp_group){
			.id = u->cgroup_id,
			.already_counted = c->inherited && !u->sampled,
			.owner = c,
		};
		u->sampled = true;
	}
	return count;
}

/*
 * Sends the guest its counts if they have changed. An inherited guest must report its own count
 * first, or this would overwrite it.
 */
static void send_traffic(struct copy *c, struct copy_traffic *u)
{
	Mosix__GuestNet m = MOSIX__GUEST_NET__INIT;
	uint64_t rate = u->rate >> 10;

	if ((u->bytes == u->sent_bytes && rate == u->sent_rate) ||
	    (c->inherited && !u->has_earlier_bytes))
		return;
	m.has_job = m.has_gen = m.has_bytes = m.has_rate = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	m.bytes = u->bytes;
	m.rate = rate << 10;
	(void)copy_send(c, MOSIX__MSG_TYPE__MSG_GUEST_NET, &m.base);
	u->sent_bytes = u->bytes;
	u->sent_rate = rate;
}

static void add_traffic(struct mosixd *d, const struct tcp_group *t, int64_t ms)
{
	struct copy *c = t->owner;
	struct copy_traffic *u = copy_usage_traffic(c);
	const uint64_t bytes = t->bytes + u->relayed;

	u->relayed = 0;
	u->bytes += bytes;
	u->rate = (3 * u->rate + bytes * 1000 / (uint64_t)(ms > 0 ? ms : 1)) / 4;
	d->counters.job_tcp_bytes += bytes;
	send_traffic(c, u);
}

void copies_sample_traffic(struct mosixd *d, int64_t now_ms)
{
	struct traffic_sampler *s = &d->copies->traffic;
	size_t count = copies_count(d);
	struct tcp_group *groups;
	int r;

	start_measuring(s);
	if (!s->tcp)
		return;
	groups = count ? calloc(count, sizeof(*groups)) : NULL;
	count = groups ? list_groups(d, groups, count) : 0;
	r = tcp_bytes_poll(s->tcp, groups, count);
	if (r < 0)
		stop_measuring(s, r);
	for (size_t i = 0; i < count; i++)
		add_traffic(d, &groups[i], now_ms - s->at_ms);
	s->at_ms = now_ms;
	free(groups);
}

void copy_traffic_on_stats(struct copy *c, const Mosix__GuestStats *m)
{
	struct copy_traffic *u = copy_usage_traffic(c);

	if (!u || !c->inherited || u->has_earlier_bytes)
		return;
	u->has_earlier_bytes = true;
	u->bytes += m->net_bytes;
}
