/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The environment variables that configure the library which is preloaded into criu for a restore:
 * the job's terminal (controlling_tty.c) and its cgroup (freeze_guard.c). Its other parts
 * read the briefing (briefing_file.h).
 */
#ifndef MOSIX_CKPT_PRELOAD_ENVIRONMENT_H
#define MOSIX_CKPT_PRELOAD_ENVIRONMENT_H

/*
 * Path of the terminal's slave in the guest's mount namespace; it need not exist. The guest sets
 * this before it spawns the engine.
 */
#define CTTY_ENV "MOSIX_JOB_TTY"
/* "PID PARENT INIT SEMAPHORE…" for graft.h, in decimal. The guest sets this too. */
#define GRAFT_ENV "MOSIX_GRAFT"
#define GRAFT_ENV_MAX 2048 /* bytes */
/* With a PID, the directory in which the criu of a split mounts a /proc. */
#define GRAFT_DIR_PREFIX "/run/mosix/split-"
/* The cgroup into which the job is restored. */
#define GUARD_ENV "MOSIX_JOB_CGROUP"

#endif
