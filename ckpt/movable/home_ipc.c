/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the times of the latest operations; see home_ipc.h. */
#include "ckpt/movable/home_ipc.h"

#include <stdint.h>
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
#define NEVER INT64_MAX

static bool may_use(const struct ipc_perm *p, uid_t uid)
{
	return !uid || p->uid == uid || p->cuid == uid || p->mode & (S_IWGRP | S_IWOTH);
}

/* These count an object that was used since the time @used, or made or changed since @made. */
static bool has_semaphore(uid_t uid, time_t used, time_t made)
{
	struct seminfo info;

	for (int i = semctl(0, 0, SEM_INFO, &info); i >= 0; i--) {
		struct semid_ds set = {0};

		if (semctl(i, 0, SEM_STAT_ANY, &set) >= 0 && may_use(&set.sem_perm, uid) &&
		    (set.sem_otime >= used || set.sem_ctime >= made))
			return true;
	}
	return false;
}

static bool has_queue(uid_t uid, time_t used, time_t made)
{
	struct msqid_ds q = {0};

	for (int i = msgctl(0, MSG_INFO, &q); i >= 0; i--)
		if (msgctl(i, MSG_STAT_ANY, &q) >= 0 && may_use(&q.msg_perm, uid) &&
		    (q.msg_stime >= used || q.msg_rtime >= used || q.msg_ctime >= made))
			return true;
	return false;
}

bool home_ipc_has_objects(uid_t uid, time_t since)
{
	struct shmid_ds s = {0};

	/* A segment that is marked for removal ends with the processes that have attached it. */
	for (int i = shmctl(0, SHM_INFO, &s); i >= 0; i--)
		if (shmctl(i, SHM_STAT_ANY, &s) >= 0 && may_use(&s.shm_perm, uid) &&
		    !(s.shm_perm.mode & SHM_DEST) && (s.shm_ctime >= since || s.shm_atime >= since))
			return true;
	return has_semaphore(uid, since, since) || has_queue(uid, since, since);
}

bool home_ipc_is_busy(uid_t uid)
{
	const time_t since = time(NULL) - QUIET_SECONDS;

	return has_semaphore(uid, since, NEVER) || has_queue(uid, since, NEVER);
}

bool home_ipc_may_undo(pid_t pid, uid_t uid)
{
	struct proc_stat st;
	time_t boot;

	/* The kernel shows only who has a list for SEM_UNDO, as all processes with threads have. */
	if (syscall(SYS_kcmp, getpid(), pid, KCMP_SYSVSEM, 0, 0) == 0 || proc_stat(pid, &st) < 0)
		return false;
	boot = time(NULL) - 1 - clock_read_nsec(CLOCK_BOOTTIME) / 1000000000;
	return has_semaphore(uid, boot + (time_t)st.start / sysconf(_SC_CLK_TCK), NEVER);
}
