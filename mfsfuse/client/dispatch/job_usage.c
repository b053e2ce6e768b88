/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the bytes and requests of each job and node; see job_usage.h. */
#include "mfsfuse/client/dispatch/job_usage.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/wire/status_rows.h"
#include "proto/mosix.pb-c.h"

#define ROWS_MAX 768u /* fits one message; further rows are not counted */

struct row_key {
	uint64_t job;
	uint32_t gen, node;
};

struct row {
	struct row_key key;
	uint64_t in, out, requests; /* bytes read, bytes written, number of requests */
	UT_hash_handle hh;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the table */
static struct row *table;

static struct row *row_of(struct row_key key)
{
	struct row *r;

	HASH_FIND(hh, table, &key, sizeof(key), r);
	if (!r && HASH_COUNT(table) < ROWS_MAX)
		HASH_ADD_NEW(table, key, key, r);
	return r;
}

static void usage_add(pid_t pid, uint32_t node, uint64_t bytes_read, uint64_t bytes_written,
		      uint64_t requests)
{
	struct row_key key = {.node = node};
	struct row *r;

	key.job = caller_copy(pid, &key.gen);
	if (!key.job || !node)
		return;
	LOCK_SCOPE(&lock);
	r = row_of(key);
	if (r) {
		r->in += bytes_read;
		r->out += bytes_written;
		r->requests += requests;
	}
}

void usage_count(pid_t pid, struct peer *p, uint64_t bytes_read, uint64_t bytes_written)
{
	p->counts.read_bytes += bytes_read;
	p->counts.written_bytes += bytes_written;
	usage_add(pid, p->number, bytes_read, bytes_written, 0);
}

void usage_count_request(pid_t pid, struct peer *p)
{
	p->counts.requests++;
	usage_add(pid, p->number, 0, 0, 1);
}

/* Returns the rows and leaves the table empty. */
static struct row *take_rows(void)
{
	LOCK_SCOPE(&lock);
	return steal_ptr(table);
}

static void fill_row_message(Mosix__MfsUseRow *m, const struct row *r)
{
	mosix__mfs_use_row__init(m);
	m->has_job = m->has_gen = m->has_node = m->has_read_bytes = m->has_written_bytes = true;
	m->job = r->key.job;
	m->gen = r->key.gen;
	m->node = r->key.node;
	m->read_bytes = r->in;
	m->written_bytes = r->out;
	m->has_requests = true;
	m->requests = r->requests;
}

static void collect_peer(struct status_rows *rows, struct peer *p)
{
	Mosix__MfsPeerRow *row;

	LOCK_SCOPE(&p->lock);
	row = p->wake_fd < 0 ? NULL : status_add(rows, p->number);
	if (row) {
		row->view = p->view;
		row->connected = p->stream != NULL;
		row->delegating = p->term.is_on;
		row->open_files = HASH_COUNT(p->files);
		row->requests = p->counts.requests;
		row->read_bytes = p->counts.read_bytes;
		row->written_bytes = p->counts.written_bytes;
		row->early_writes = p->write_back.early_writes;
		row->unsent_bytes = p->write_back.bytes;
	}
}

int usage_report(struct chan *c, uint64_t fetched, uint64_t sealed_fetched)
{
	static struct status_rows status;
	static uint64_t sent_fetched;
	struct row *rows = take_rows(), *r, *next;
	unsigned int n = HASH_COUNT(rows), i = 0;
	_cleanup_free_ Mosix__MfsUseRow *all = calloc(n ? n : 1, sizeof(*all));
	_cleanup_free_ Mosix__MfsUseRow **list = calloc(n ? n : 1, sizeof(*list));
	Mosix__MfsUsage m = MOSIX__MFS_USAGE__INIT;

	HASH_ITER (hh, rows, r, next) {
		if (all && list) {
			fill_row_message(&all[i], r);
			list[i] = &all[i];
			i++;
		}
		HASH_DEL(rows, r);
		free(r);
	}
	m.sealed_fetched = sealed_fetched;
	m.fetched = fetched + m.sealed_fetched;
	m.has_fetched = m.has_sealed_fetched = m.fetched != sent_fetched;
	status.count = 0;
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		collect_peer(&status, p);
	m.n_servers = status.count;
	m.servers = status.list;
	if (!status_check_changed(&status) && !i && !m.has_fetched)
		return 0;
	sent_fetched = m.fetched;
	m.n_rows = i;
	m.rows = list;
	return msg_send(c, MOSIX__MSG_TYPE__MSG_MFS_USAGE, &m.base, -1);
}
