/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the times of the latest operations; see home_ipc.h. */
#include "ckpt/movable/home_ipc.h"

#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "common/clock.h"
#include "common/system/proc.h"

#define QUIET_SECONDS 10

static bool may_use(const struct ipc_perm *p, uid_t uid)
{
	return !uid || p->uid == uid || p->cuid == uid || p->mode & (S_IWGRP | S_IWOTH);
}

static bool has_used_semaphore(uid_t uid, time_t since)
{
	struct seminfo info;

	for (int i = semctl(0, 0, SEM_INFO, &info); i >= 0; i--) {
		struct semid_ds set = {0};

		if (semctl(i, 0, SEM_STAT_ANY, &set) >= 0 && may_use(&set.sem_perm, uid) &&
		    set.sem_otime >= since)
			return true;
	}
	return false;
}

static bool has_used_queue(uid_t uid, time_t since)
{
	struct msqid_ds q = {0};

	for (int i = msgctl(0, MSG_INFO, &q); i >= 0; i--)
		if (msgctl(i, MSG_STAT_ANY, &q) >= 0 && may_use(&q.msg_perm, uid) &&
		    (q.msg_stime >= since || q.msg_rtime >= since))
			return true;
	return false;
}

bool home_ipc_has_any(void)
{
	union {
		struct shmid_ds argument;
		struct shm_info all;
	} segments = {};

	(void)shmctl(0, SHM_INFO, &segments.argument);
	return segments.all.used_ids || has_used_semaphore(0, 0) || has_used_queue(0, 0);
}

bool home_ipc_is_busy(uid_t uid)
{
	const time_t since = time(NULL) - QUIET_SECONDS;

	return has_used_semaphore(uid, since) || has_used_queue(uid, since);
}

bool home_ipc_may_undo(pid_t pid, uid_t uid)
{
	struct proc_stat st;
	time_t boot;

	/* The kernel shows only who has a list for SEM_UNDO, as all processes with threads have. */
	if (syscall(SYS_kcmp, getpid(), pid, KCMP_SYSVSEM, 0, 0) == 0 || proc_stat(pid, &st) < 0)
		return false;
	boot = time(NULL) - 1 - clock_read_nsec(CLOCK_BOOTTIME) / 1000000000;
	return has_used_semaphore(uid, boot + (time_t)st.start / sysconf(_SC_CLK_TCK));
}
