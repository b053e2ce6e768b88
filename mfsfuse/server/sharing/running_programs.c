/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a table of the programs that clients may run, and a gate; see running_programs.h. */
#include "mfsfuse/server/sharing/running_programs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/files/identity.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/changes/gate_call.h"
#include "mfsfuse/server/sharing/questions.h"

struct program_key {
	uint64_t dev, ino;
};

struct program {
	struct program_key key;
	struct program_use *uses;
	UT_hash_handle hh;
};

struct program_use {
	struct program_use *prev, *next;
	struct program *program;
	const struct session *s;
	struct mfs_fh node;
};

struct search {
	const struct session *asker;
	struct program_key key;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the table and the marks */
static struct program *programs;

/* Never waits for the file system. Returns true for a program that needs a guard. */
static bool identify(int fd, struct program_key *ret)
{
	struct statx st = {0};

	(void)statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st);
	memset(ret, 0, sizeof(*ret));
	ret->dev = file_dev(&st);
	ret->ino = st.stx_ino;
	return S_ISREG(st.stx_mode) && st.stx_mode & 0111 && st.stx_uid != 0;
}

static struct program *find_program(const struct program_key *key)
{
	struct program *p = NULL;

	HASH_FIND(hh, programs, key, sizeof(*key), p);
	return p;
}

static bool is_user(struct session *s, const void *arg, struct mfs_fh *ret)
{
	const struct search *search = arg;
	const struct program_use *u = NULL;
	const struct program *p;

	LOCK_SCOPE(&lock);
	p = find_program(&search->key);
	if (p && s != search->asker)
		DL_SEARCH_SCALAR(p->uses, u, s, s);
	if (u)
		*ret = u->node;
	return u;
}

static bool is_in_table(const struct program_key *key)
{
	LOCK_SCOPE(&lock);
	return find_program(key);
}

bool program_is_running(const struct session *asker, int fd)
{
	struct search search = {.asker = asker};

	(void)identify(fd, &search.key);
	return is_in_table(&search.key) && questions_ask(MFS_ASK_RUNNING, 0, is_user, &search);
}

static bool needs_decision(const struct gate_event *event)
{
	return gate_call_access(event->tid, event->fd) == GATE_WRITES;
}

static bool decide(const struct gate_event *event)
{
	return !program_is_running(NULL, event->fd);
}

static struct gate gate = {
	.needs_decision = needs_decision,
	.decide = decide,
	.error = ETXTBSY,
	.waits_for_leases = true, /* for the brief lease of lease_is_alone() */
	.is_evictable = true,
	.fan = -1,
};

void running_programs_start(void)
{
	gate_start(&gate);
}

struct program_use *program_use_new(const struct session *s, const struct mfs_fh *node, int fd,
				    bool is_remote)
{
	struct program_key key;
	struct program_use *u = identify(fd, &key) ? malloc(sizeof(*u)) : NULL;

	if (!u)
		return NULL;
	LOCK_SCOPE(&lock);
	*u = (struct program_use){.program = find_program(&key), .s = s, .node = *node};
	if (!u->program)
		HASH_ADD_NEW(programs, key, key, u->program);
	if (!u->program) {
		free(u);
		return NULL;
	}
	if (!u->program->uses && !is_remote)
		(void)gate_watch(&gate, fd);
	DL_APPEND(u->program->uses, u);
	return u;
}

void program_use_free(struct program_use *u, int fd)
{
	if (!u)
		return;
	LOCK_SCOPE(&lock);
	DL_DELETE(u->program->uses, u);
	if (!u->program->uses) {
		gate_unwatch(&gate, fd);
		HASH_DEL(programs, u->program);
		free(u->program);
	}
	free(u);
}
