/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The journal holds the records (daemon/journal.proto) from which a restarted mosixd recovers its
 * jobs and copies. Each record is one file, replaced atomically. Most are in /run, so that a reboot
 * discards them.
 */
#ifndef MOSIX_DAEMON_BASE_STORAGE_JOURNAL_H
#define MOSIX_DAEMON_BASE_STORAGE_JOURNAL_H

#include <protobuf-c/protobuf-c.h>

#include "common/config/settings.h"

/* Kinds of records. Each is a directory in /run/mosix, or an absolute path. */
#define JOURNAL_JOBS "jobs"
#define JOURNAL_GUESTS "guests"
#define JOURNAL_DETACHED CONF_STATE "/jobs" /* outlives a reboot: daemon/home/job_store.h */

/* Creates the directories, with mode 0700. */
int journal_init(void);
/* Write or remove a record in /run atomically. Return 0, or a negative errno and change nothing. */
int journal_write(const char *kind, const char *name, const ProtobufCMessage *m);
int journal_remove(const char *kind, const char *name);

/* Calls @take for every record of @kind. Logs unreadable records and leaves them in place. */
int journal_read(const char *kind, const ProtobufCMessageDescriptor *desc,
		 void (*take)(void *arg, void *m), void *arg);

#endif
