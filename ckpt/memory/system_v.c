/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Enters an ipc namespace for a few calls on a segment; see system_v.h. */
#include "ckpt/memory/system_v.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/preload/restore/prepared_memory.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child_open.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define OWN_NAMESPACE "/proc/thread-self/ns/ipc"

struct segment {
	int id;
	uint32_t key;
	uint64_t bytes;
};

static int call_in(int ns, int (*fn)(struct segment *s), struct segment *s)
{
	_cleanup_fd_ int own = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	int r;

	if (own < 0 || setns(ns, CLONE_NEWIPC) < 0)
		return -errno;
	r = fn(s);
	return setns(own, CLONE_NEWIPC) < 0 ? -errno : r;
}

static int read_key(struct segment *s)
{
	struct shmid_ds ds;

	if (shmctl(s->id, IPC_STAT, &ds) < 0)
		return -errno;
	s->key = (uint32_t)ds.shm_perm.__key;
	return 0;
}

int system_v_key(pid_t init, int id, uint32_t *ret)
{
	_cleanup_fd_ int ns = proc_open(init, "ns/ipc");
	struct segment s = {.id = id};
	int r;

	if (tasks_namespace(init, "ipc") == tasks_namespace(getpid(), "ipc"))
		return -EXDEV;
	r = call_in(ns, read_key, &s);
	if (r == 0)
		*ret = s.key;
	return r;
}

static int open_new_namespace(void *owner)
{
	struct former_self root;
	int ns = namespace_owner_enter(owner, &root);

	if (ns < 0)
		return ns;
	if (unshare(CLONE_NEWUSER | CLONE_NEWIPC) < 0)
		return -errno;
	ns = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	return ns < 0 ? -errno : ns;
}

int system_v_new_namespace(struct namespace_owner owner)
{
	return child_open(open_new_namespace, &owner);
}

/* Only a mapping leads to the file of a segment. */
static int open_segment(const struct segment *s)
{
	void *at = shmat(s->id, NULL, SHM_RDONLY);
	struct proc_mapping m = {.pid = getpid(), .start = (uintptr_t)at};
	char path[PROC_MAPS_LINK_MAX];
	int fd;

	if ((intptr_t)at == -1)
		return -errno;
	m.end = m.start + roundup(s->bytes, PAGE_SIZE);
	proc_maps_link(&m, path);
	fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0)
		fd = -errno;
	shmdt(at);
	return fd;
}

static int create_segment(struct segment *s)
{
	char text[16];
	int r;

	snprintf(text, sizeof(text), "%d", s->id);
	r = file_write_at(AT_FDCWD, NEXT_SEGMENT_ID, text);
	if (r < 0)
		return r;
	r = shmget((key_t)s->key, s->bytes, IPC_CREAT | IPC_EXCL | 0600);
	if (r < 0)
		return -errno;
	return r == s->id ? open_segment(s) : -EEXIST;
}

int system_v_create(int ns, int id, uint32_t key, uint64_t bytes)
{
	return call_in(ns, create_segment, &(struct segment){id, key, bytes});
}

static int remove_segment(struct segment *s)
{
	return shmctl(s->id, IPC_RMID, NULL) < 0 ? -errno : 0;
}

int system_v_remove(int ns, int id)
{
	return call_in(ns, remove_segment, &(struct segment){.id = id});
}
