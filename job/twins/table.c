/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares lists with the twins that there are, and queues their signals; see table.h. */
#include "job/twins/table.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <uthash.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "job/container/pid_range.h"
#include "job/twins/twin.h"

constexpr unsigned int USER_TWINS_MAX = 16384;
constexpr unsigned int SIGNALS_MAX = 4 * PROCESS_LIST_MAX; /* of one job, besides SIGKILL */
constexpr int RETRY_MS = 20;

struct twin {
	pid_t pid, group;
	unsigned int looks; /* a hash of its name and arguments */
	bool is_listed;
	bool is_killed; /* it stays a zombie until its process has ended */
	struct twin *prev, *next;
	struct job *job;
	UT_hash_handle hh;
};

struct signal {
	pid_t pid;
	int number;
	struct signal *prev, *next;
};

struct job {
	uint64_t id;
	uid_t uid;
	struct twin *twins;
	struct signal *signals;
	unsigned int twin_count, signal_count;
	int64_t sends_at_ms; /* INT64_MAX while a signal is under way */
	bool has_lacked;
	UT_hash_handle hh;
};

static struct job *jobs;
static struct twin *twins;

static struct job *find_job(uint64_t id)
{
	struct job *j;

	HASH_FIND(hh, jobs, &id, sizeof(id), j);
	return j;
}

static struct twin *find_twin(pid_t pid)
{
	struct twin *t;

	HASH_FIND(hh, twins, &pid, sizeof(pid), t);
	return t;
}

bool table_is_empty(void)
{
	return !jobs;
}

/* ------------------------------------------------------------------ signals */

static void add_signal(struct job *j, pid_t pid, int number)
{
	struct signal *s =
		number == SIGKILL || j->signal_count < SIGNALS_MAX ? malloc(sizeof(*s)) : nullptr;

	if (!s)
		return;
	*s = (struct signal){.pid = pid, .number = number};
	DL_APPEND(j->signals, s);
	j->signal_count++;
}

static void drop_signal(struct job *j)
{
	struct signal *oldest = j->signals;

	DL_DELETE(j->signals, oldest);
	free(oldest);
	j->signal_count--;
}

bool table_send_signals(struct chan *daemon)
{
	bool waits = false;

	for (struct job *j = jobs; j; j = j->hh.next) {
		Mosix__Kill m = MOSIX__KILL__INIT;

		if (!j->signals || j->sends_at_ms > clock_ms()) {
			waits |= j->signals && j->sends_at_ms < INT64_MAX;
			continue;
		}
		m.has_job = m.has_pid = m.has_signal = true;
		m.job = j->id;
		m.pid = (uint32_t)j->signals->pid;
		m.signal = (uint32_t)j->signals->number;
		(void)msg_send(daemon, MOSIX__MSG_TYPE__MSG_TWIN_SIGNAL, &m.base, -1);
		j->sends_at_ms = INT64_MAX;
	}
	return waits;
}

void table_on_answer(const Mosix__Kill *m)
{
	struct job *j = find_job(m->job);

	if (!j || !j->signals || j->sends_at_ms != INT64_MAX)
		return;
	j->sends_at_ms = m->error ? clock_ms() + RETRY_MS : 0;
	if (!m->error)
		drop_signal(j);
}

void table_introduce(struct chan *daemon)
{
	for (struct job *j = jobs; j; j = j->hh.next) {
		Mosix__ProcessList m = MOSIX__PROCESS_LIST__INIT;

		m.has_job = true;
		m.job = j->id;
		(void)msg_send(daemon, MOSIX__MSG_TYPE__MSG_PROCESS_LIST, &m.base, -1);
		j->sends_at_ms = 0;
	}
}

/* ------------------------------------------------------------------ twins */

static void remove_twin(struct twin *t)
{
	twin_end(t->pid);
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the table has it */
	HASH_DEL(twins, t);
	DL_DELETE(t->job->twins, t);
	t->job->twin_count--;
	free(t);
}

/* Returns a zeroed @si_pid if no such child has news. */
static siginfo_t look_at(idtype_t type, pid_t pid, int flags)
{
	siginfo_t info = {};

	(void)waitid(type, (id_t)pid, &info, flags | WNOHANG);
	return info;
}

/* A twin exits only if it could not set itself up. */
void table_take_signals(void)
{
	struct twin *t, *next;

	for (siginfo_t s; (s = look_at(P_ALL, 0, WSTOPPED)).si_pid;)
		if (twin_take_signal(s.si_pid, s.si_status) && (t = find_twin(s.si_pid)))
			add_signal(t->job, t->pid, s.si_status);
	if (!look_at(P_ALL, 0, WEXITED | WNOWAIT).si_pid)
		return;
	HASH_ITER (hh, twins, t, next) {
		const int code =
			t->is_killed ? 0 : look_at(P_PID, t->pid, WEXITED | WNOWAIT).si_code;

		if (code == CLD_EXITED) {
			remove_twin(t);
		} else if (code == CLD_KILLED) {
			t->is_killed = true;
			add_signal(t->job, t->pid, SIGKILL);
		}
	}
}

/* Returns how many more twins the user may have. Its own processes need PIDs, and its limit. */
static unsigned int find_room(uid_t uid, uint64_t max_processes)
{
	uint32_t pids, last;
	unsigned int room = pid_range_read_limits(&pids, &last) ? MIN(pids / 4, USER_TWINS_MAX) : 0;

	if (max_processes)
		room = (unsigned int)MIN(room, max_processes / 2);
	for (const struct job *j = jobs; j; j = j->hh.next)
		room -= j->uid == uid ? MIN(j->twin_count, room) : 0;
	return room;
}

static int add_twin(struct job *j, const struct process_record *r, unsigned int looks, gid_t gid)
{
	struct twin *t = malloc(sizeof(*t));
	int result;

	if (!t)
		return -ENOMEM;
	result = twin_start(r, j->uid, gid);
	if (result < 0) {
		free(t);
		return result;
	}
	*t = (struct twin){
		.pid = r->pid, .group = r->pid, .looks = looks, .is_listed = true, .job = j};
	HASH_ADD(hh, twins, pid, sizeof(t->pid), t);
	DL_APPEND(j->twins, t);
	j->twin_count++;
	return 0;
}

static unsigned int hash_looks(const struct process_record *r)
{
	unsigned int name, arguments;

	HASH_VALUE(r->name, sizeof(r->name), name);
	HASH_VALUE(r->arguments, r->length, arguments);
	return name ^ arguments;
}

static void match_processes(struct job *j, const Mosix__ProcessList *m)
{
	struct unpacker u = {.data = m->list.data, .len = m->list.len};
	unsigned int room = find_room(j->uid, m->max_processes);
	struct process_record r;

	for (size_t i = 0; i < PROCESS_LIST_MAX && process_record_unpack(&u, &r); i++) {
		const unsigned int looks = hash_looks(&r);
		struct twin *t = find_twin(r.pid);
		int result = 0;

		if (!t) {
			result = room ? add_twin(j, &r, looks, m->gid) : -EDQUOT;
			room -= result == 0;
		} else if (t->job == j) {
			t->is_listed = true;
			if (t->looks != looks && twin_rename(&r) == 0)
				t->looks = looks;
		}
		if (result < 0 && result != -EEXIST && !j->has_lacked)
			log_warn("Job %s: home cannot show its process %d: %s", jobid_str(j->id).s,
				 r.pid, strerror(-result));
		j->has_lacked |= result < 0 && result != -EEXIST;
	}
}

static void match_groups(const struct job *j, const Mosix__ProcessList *m)
{
	struct unpacker u = {.data = m->list.data, .len = m->list.len};
	struct process_record r;

	for (size_t i = 0; i < PROCESS_LIST_MAX && process_record_unpack(&u, &r); i++) {
		struct twin *t = find_twin(r.pid);
		const struct twin *leader = find_twin(r.group);

		if (!t || t->job != j || t->group == r.group)
			continue;
		/* It has made the group and ended between two lists. */
		if (leader && leader->job == j && !leader->is_listed)
			twin_join_group(r.group, r.group);
		twin_join_group(r.pid, r.group);
		t->group = r.group;
	}
}

/* Old twins end last, so that a group lasts which has only new members. */
void table_update(const Mosix__ProcessList *m)
{
	struct job *j = find_job(m->job);
	struct twin *t, *next;

	if (!j) {
		j = malloc(sizeof(*j));
		if (!j)
			return;
		*j = (struct job){.id = m->job, .uid = m->uid};
		HASH_ADD(hh, jobs, id, sizeof(j->id), j);
	}
	match_processes(j, m);
	match_groups(j, m);
	DL_FOREACH_SAFE (j->twins, t, next) {
		if (t->is_listed)
			t->is_listed = false;
		else
			remove_twin(t);
	}
	if (m->list.len)
		return;
	while (j->signals)
		drop_signal(j);
	HASH_DEL(jobs, j);
	free(j);
}
