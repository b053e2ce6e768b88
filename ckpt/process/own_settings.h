/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the settings that only a thread itself can read or make, and that criu forgets: its
 * permission to use AMX, restrictions such as PR_SET_MDWE, and that it ignores SIGTRAP. Both ends
 * of a move inject the calls.
 */
#ifndef MOSIX_CKPT_PROCESS_OWN_SETTINGS_H
#define MOSIX_CKPT_PROCESS_OWN_SETTINGS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/child_reports.h"

/* Checkpoints store these as they are. */
struct own_setting {
	int32_t tid;    /* in the job */
	uint32_t kind;  /* a row of the table in own_settings.c */
	uint32_t value; /* as the thread has read it */
};

/* Lists the settings of a job that differ from Linux's defaults. */
struct own_settings {
	pid_t *amx_holders; /* PIDs in the job */
	size_t amx_count;
	struct own_setting *list;
	size_t count, capacity;
	struct child_reports reports; /* found in the same visit */
};

void own_settings_done(struct own_settings *s);

/*
 * Asks the threads in the frozen @cgroup, except @init. The job dies if the caller dies meanwhile,
 * so this is for the guest. Returns 0 or a negative errno.
 */
int own_settings_find(struct own_settings *s, const char *cgroup, pid_t init, int freeze_ms);
/*
 * The traps that criu raises in a dump end the ignoring of SIGTRAP in the original too. Undoes that
 * in the frozen job in which own_settings_find() has filled @s, and empties @s.
 */
int own_settings_put_back(struct own_settings *s, const char *cgroup, int freeze_ms);
/* Returns the name under which users know the setting. */
const char *own_setting_name(const struct own_setting *s);

/* These two need a thread that the caller has stopped. They return 0 or a negative errno. */
int own_setting_restore(const struct own_setting *s, pid_t pid, pid_t tid);
int own_settings_request_amx(pid_t pid);

#endif
