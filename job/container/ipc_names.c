/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists and looks up System V keys and named semaphores; see ipc_names.h. */
#include "job/container/ipc_names.h"

#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/msg.h>
#include <sys/param.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define LOOKS_MAX 256 /* at objects of one kind; the job decides how many there are */
#define SEMAPHORE "semaphore /"
#define SEMAPHORE_FILE "sem." /* begins the name of its file in /dev/shm */

union status {
	struct ipc_perm perm; /* begins each of the next three */
	struct shmid_ds shm;
	struct semid_ds sem;
	struct msqid_ds msg;
	struct shm_info shm_info;
	struct seminfo sem_info;
	struct msginfo msg_info;
};

enum kind { SEGMENT, SEMAPHORE_SET, QUEUE };

static const struct {
	const char *title;
	int info, stat_any;
} kinds[] = {
	[SEGMENT] = {"System V segment 0x", SHM_INFO, SHM_STAT_ANY},
	[SEMAPHORE_SET] = {"System V semaphore 0x", SEM_INFO, SEM_STAT_ANY},
	[QUEUE] = {"System V message queue 0x", MSG_INFO, MSG_STAT_ANY},
};

static int control(enum kind k, int id, int command, union status *s)
{
	if (k == SEGMENT)
		return shmctl(id, command, &s->shm);
	return k == QUEUE ? msgctl(id, command, &s->msg) : semctl(id, 0, command, s);
}

static int find_id(enum kind k, key_t key)
{
	if (k == SEGMENT)
		return shmget(key, 0, 0);
	return k == QUEUE ? msgget(key, 0) : semget(key, 0, 0);
}

static void add(struct ipc_names *list, const char *title, const char *word)
{
	if (list->count < IPC_NAMES_MAX &&
	    snprintf(list->names[list->count], IPC_NAME_MAX, "%s%s", title, word) < IPC_NAME_MAX)
		list->count++;
}

void ipc_names_add_keys(struct ipc_names *list, pid_t init)
{
	_cleanup_fd_ int ns = proc_open(init, "ns/ipc");
	union status s = {0};
	char key[16];

	if (tasks_namespace(init, "ipc") != tasks_namespace(getpid(), "ipc") &&
	    setns(ns, CLONE_NEWIPC) < 0)
		return;
	for (enum kind k = 0; k < ARRAY_SIZE(kinds); k++) {
		const int last = control(k, 0, kinds[k].info, &s);

		for (int i = 0; i <= MIN(last, LOOKS_MAX); i++) {
			if (control(k, i, kinds[k].stat_any, &s) < 0 || s.perm.__key == IPC_PRIVATE)
				continue;
			snprintf(key, sizeof(key), "%08x", (unsigned int)s.perm.__key);
			add(list, kinds[k].title, key);
		}
	}
}

/* Returns what follows @prefix in @text, or NULL. */
static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

void ipc_names_add_semaphores(struct ipc_names *list, const struct container *c)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;

	if (container_open_shm(c, &dir) < 0)
		return;
	for (int i = 0; i < LOOKS_MAX && (e = readdir(dir)); i++) {
		const char *name = after(e->d_name, SEMAPHORE_FILE);

		if (name)
			add(list, SEMAPHORE, name);
	}
}

static bool may_use(uid_t uid, uid_t owner, mode_t mode)
{
	return uid == 0 || uid == owner || mode & (S_IWGRP | S_IWOTH);
}

static bool has_semaphore(const char *name, uid_t uid)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "/dev/shm/" SEMAPHORE_FILE "%s", name);
	return !strchr(name, '/') && lstat(path, &st) == 0 && may_use(uid, st.st_uid, st.st_mode);
}

/* A segment that nobody has attached is what a crashed server leaves behind. */
static bool has_key(enum kind k, const char *text, uid_t uid)
{
	union status s = {0};
	uint64_t key;
	int id;

	if (!number_take(&text, 16, &key) || (key_t)key == IPC_PRIVATE)
		return false;
	id = find_id(k, (key_t)key);
	return id >= 0 && control(k, id, IPC_STAT, &s) == 0 &&
	       may_use(uid, s.perm.uid, s.perm.mode) && (k != SEGMENT || s.shm.shm_nattch > 0);
}

bool ipc_name_exists(const char *name, uid_t uid)
{
	const char *word = after(name, SEMAPHORE);

	if (word)
		return has_semaphore(word, uid);
	for (enum kind k = 0; k < ARRAY_SIZE(kinds); k++) {
		word = after(name, kinds[k].title);
		if (word)
			return has_key(k, word, uid);
	}
	return false;
}
