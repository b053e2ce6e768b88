/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files through which mosixd, mosix-mfs and a guest share the state of a job's log (rules.h). A
 * file outlives any of them. Only a job's first copy has one.
 */
#ifndef MOSIX_COMMON_CHANGE_LOG_FILE_H
#define MOSIX_COMMON_CHANGE_LOG_FILE_H

#include "common/change_log/rules.h"

#define CHANGE_LOG_DIR "/run/mosix/change-logs"

/* These return NULL if they fail. A new log is closed. */
struct change_log *change_log_create(uint64_t job, uint32_t uid);
struct change_log *change_log_map(uint64_t job);
/* These ignore NULL. */
void change_log_unmap(struct change_log *l);
void change_log_remove(struct change_log *l, uint64_t job);

#endif
