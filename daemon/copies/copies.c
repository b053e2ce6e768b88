/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of copies on this node, writes their records and sends to their guests
 * (copies.h). Also finds the copy that a process belongs to, and hands each image connection to the
 * guest that waits for its token.
 */
#include "daemon/copies/copies.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/protocol.h"
#include "common/system/cgroup.h"
#include "common/system/kernel_file.h"
#include "daemon/base/cgroups.h"
#include "daemon/base/connection.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/copy_state.h"
#include "daemon/copies/need.h"
#include "daemon/copies/thaw.h"
#include "daemon/journal.pb-c.h"

struct copy *copies_find(struct mosixd *d, uint64_t job, uint32_t gen)
{
	struct copy_key key = {.job = job, .gen = gen};
	struct copy *c;

	HASH_FIND(hh, d->copies->table, &key, sizeof(key), c);
	return c;
}

struct copy *copies_first(struct mosixd *d)
{
	return d->copies->table;
}

unsigned int copies_count(struct mosixd *d)
{
	return HASH_COUNT(d->copies->table);
}

bool copy_is_live_and_foreign(const struct copy *c)
{
	return jobid_home(c->key.job) != c->d->config.self &&
	       c->state != MOSIX__GUEST_STATE__GUEST_ENDED;
}

unsigned int copies_count_foreign(struct mosixd *d)
{
	return d->copies->foreign_count;
}

const char *copy_title(const struct copy *c)
{
	static char text[JOBID_TEXT_MAX + 16];

	snprintf(text, sizeof(text), "%s.%u", jobid_str(c->key.job).s, (uint32_t)c->key.gen);
	return text;
}

bool copy_parse_title(const char *text, uint64_t *ret_job, uint32_t *ret_gen)
{
	uint32_t home, seq;
	char end;

	if (sscanf(text, "%" SCNu32 ".%" SCNu32 ".%" SCNu32 "%c", &home, &seq, ret_gen, &end) != 3)
		return false;
	*ret_job = jobid_make(home, seq);
	return home && seq && *ret_gen;
}

bool copy_holds_room(const struct copy *c)
{
	return c->state != MOSIX__GUEST_STATE__GUEST_ENDED && !c->discarded;
}

void copy_set_state(struct copy *c, Mosix__GuestState state)
{
	assert(state != MOSIX__GUEST_STATE__GUEST_ENDED || c->exit_report);
	if (!c->state_known || state != c->state)
		log_debug("Copy %s: %s -> %s", copy_title(c),
			  c->state_known ? wire_state_name(c->state) : "new",
			  wire_state_name(state));
	c->d->copies->foreign_count -= copy_is_live_and_foreign(c);
	c->state = state;
	c->d->copies->foreign_count += copy_is_live_and_foreign(c);
	c->state_known = true;
	copy_usage_on_change(c);
}

void copy_cgroup(const struct copy *c, char *ret, size_t size)
{
	const struct cgroup_path user = user_cgroup_path(c->uid);
	const char *above = c->in_user_cgroup ? user.s : jobs_cgroup_path();

	if ((size_t)snprintf(ret, size, "%s/%s", above, copy_title(c)) >= size)
		*ret = '\0';
}

/* A copy is reported as ended even if a process of it hangs in the kernel, as in a GPU's driver. */
static bool has_processes(const struct copy *c)
{
	char group[CGROUP_PATH_MAX + 64], events[256];

	copy_cgroup(c, group, sizeof(group));
	if (!kernel_file_read(group, "cgroup.events", events, sizeof(events)))
		return path_exists(group);
	return kernel_file_number(events, "populated") != 0;
}

uint64_t copies_held_cards(const struct mosixd *d)
{
	uint64_t held = 0;

	for (const struct copy *c = d->copies->table; c; c = c->hh.next)
		if (c->cards && (c->state != MOSIX__GUEST_STATE__GUEST_ENDED || has_processes(c)))
			held |= c->cards;
	return held;
}

int copy_write_record(const struct copy *c)
{
	Mosix__GuestRecord m = MOSIX__GUEST_RECORD__INIT;
	const Mosix__Need need = need_to_wire(&c->need);
	uint8_t packed[NEED_PACKED_MAX];
	int r;

	m.has_need = m.has_cards = m.has_protocol = true;
	m.protocol = (uint32_t)TEST_NUMBER("guests/protocol", MOSIX_PROTOCOL);
	m.cards = c->cards;
	m.need = (ProtobufCBinaryData){mosix__need__pack(&need, packed), packed};
	m.has_job = m.has_gen = m.has_pid = m.has_pid_start = m.has_uid = m.has_started = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	m.pid = c->process.pid;
	m.pid_start = c->process.start;
	m.uid = c->uid;
	m.started = c->start_time;
	m.has_detached = m.has_other = true;
	m.detached = c->detached;
	m.other = c->move_peer;
	m.name = (char *)c->name;
	m.command = (char *)c->command;
	r = journal_write(JOURNAL_GUESTS, copy_title(c), &m.base);
	/* A guest identifies its copy when it reconnects. Only the description is lost. */
	if (r < 0)
		log_warn("Cannot write the record of copy %s: %s", copy_title(c), strerror(-r));
	return r;
}

int copy_send(struct copy *c, uint16_t type, const ProtobufCMessage *m)
{
	return thaw_delays(c, type, m) ? 0 : conn_send(c->conn, type, m, -1);
}

int copy_send_ref(struct copy *c, uint16_t type)
{
	Mosix__GuestRef m = MOSIX__GUEST_REF__INIT;

	m.has_job = m.has_gen = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	return copy_send(c, type, &m.base);
}

void spec_command(const Mosix__JobSpec *spec, char *ret, size_t size)
{
	size_t used = 0;

	ret[0] = '\0';
	for (size_t i = 0; i < spec->n_argv && used + 1 < size; i++) {
		int n = snprintf(ret + used, size - used, "%s%.*s", i ? " " : "",
				 (int)(spec->argv[i].len < size ? spec->argv[i].len : size),
				 (const char *)spec->argv[i].data);

		if (n < 0)
			break;
		used += (size_t)n;
	}
}

/* Compares in constant time, which does not show how much of a guessed token is right. */
static bool is_same_token(const uint8_t a[PREAMBLE_TOKEN], const uint8_t b[PREAMBLE_TOKEN])
{
	volatile uint8_t difference = 0;

	for (size_t i = 0; i < PREAMBLE_TOKEN; i++)
		difference |= a[i] ^ b[i];
	return !difference;
}

void copies_take_bulk(struct mosixd *d, const uint8_t token[PREAMBLE_TOKEN], int fd)
{
	_cleanup_fd_ int owned = fd;
	Mosix__MoveRef m = MOSIX__MOVE_REF__INIT;

	for (struct copy *c = d->copies->table; c; c = c->hh.next) {
		if (!c->has_token || !is_same_token(c->token, token))
			continue;
		/* A token is valid for one connection only. */
		c->has_token = false;
		m.has_move = m.has_job = m.has_gen = true;
		m.move = c->move_number;
		m.job = c->key.job;
		m.gen = (uint32_t)c->key.gen;
		conn_send(c->conn, MOSIX__MSG_TYPE__MSG_MOVE_BULK, &m.base, owned);
		return;
	}
	log_debug("Closed an image connection with an unknown token");
}

struct copy *copies_find_member(struct mosixd *d, pid_t pid)
{
	char path[CGROUP_PATH_MAX];
	const char *rest;
	uint64_t job;
	uint32_t gen;

	rest = cgroup_name_of(pid, path, sizeof(path)) < 0 ? NULL : jobs_cgroup_rest(path);
	if (!rest || !jobid_from_group(rest, &job, &gen))
		return NULL;
	return copies_find(d, job, gen);
}

struct copy *copies_find_pid(struct mosixd *d, pid_t pid)
{
	for (struct copy *c = d->copies->table; c; c = c->hh.next)
		if (c->process.pid == pid && !c->process_ended)
			return c;
	return copies_find_member(d, pid);
}
