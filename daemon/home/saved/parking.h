/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The home side of parking (doc/scheduling.md). A parked job has no copy, only an image on home's
 * disk. It stays in JOB_RUNNING, and its node is 0 until it resumes.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_PARKING_H
#define MOSIX_DAEMON_HOME_SAVED_PARKING_H

#include <stdbool.h>
#include <stdint.h>

#include "daemon/base/events.h"
#include "proto/mosix.pb-c.h"

struct job;
struct node;
struct requester;

/* ---------------------------------------------------------------- for the higher parts */

/* True from the end of the saved copy until the next one runs, or the job ends. */
bool job_is_parked(const struct job *j);
/* True while the job is being saved in order to be parked. */
bool job_is_parking(const struct job *j);
/* True if it is parked, and waits only for room. parking_changed announces each change. */
bool job_wants_resume(const struct job *j);

/* The next five are only for a parked job. */

/* Returns the bytes that must be free where it resumes. */
uint64_t job_parked_memory(const struct job *j);
/* Returns why it was parked, or why its last resume failed: a clause without a full stop. */
const char *job_parked_why(const struct job *j);
/* False if the job's options, CPU features or image are known not to suit @n. Ignores room. */
bool job_can_resume_on(const struct job *j, const struct node *n);
/*
 * Resumes a job that wants it, on a node that suits it. Never frees @j. Returns false if that
 * cannot begin, which leaves @grant unused. After any failure the job stays parked.
 */
bool job_resume(struct job *j, const struct node *n, uint64_t grant);
/* Handles mosixctl migrate. */
void job_resume_for_user(struct job *j, struct node *n, const struct requester *who);

/* Handles mosixctl park. */
void job_park_for_user(struct job *j, const struct requester *who);

extern const struct subscriptions parking_subscriptions;

/* ---------------------------------------------------------------- for daemon/home/ */

/* Takes up the parked jobs of the loaded records, and starts parked_files.h. */
void parking_start(struct mosixd *d);
int parking_on_request(struct mosixd *d, uint32_t from, Mosix__ParkRequest *m);
/* Tells the requester that the job stays on its node. */
void parking_refused(const struct job *j, const struct requester *who, const char *why);
/* Takes the arguments of job_end(). Returns true if the job does not end, or not yet. */
bool parking_on_copy_end(struct job *j, const Mosix__GuestExited *m, const char *text);
/* True if the job is parked, and a reboot would not show that yet. */
bool parking_awaits_record(const struct job *j);
/* True if the job is parked, and its main process has @pid. */
bool parking_is_main_pid(const struct job *j, uint32_t pid);
/* True if copy @gen must keep its exit report, because the parking is not recorded yet. */
bool parking_needs_report(const struct job *j, uint32_t gen);
/* Acts soon on a change of a parked job's signals, settings or record. Ignores other jobs. */
void parking_review(struct job *j);

/* The rest are only for a parked job. */

/* Sends its deputy what that must know, and @text for the user unless it is NULL. */
void parking_tell_deputy(const struct job *j, const char *text);
/* Completes and sends the GuestStart of a resume. */
int parking_send_start(const struct job *j, Mosix__GuestStart m);
void parking_on_start_result(struct job *j, const Mosix__GuestStartResult *m);
/* Notes that the node does not list the new copy. @journal is its NodeInfo.journal. */
void parking_on_copy_missing(struct job *j, uint64_t journal);
/* Notes that the new copy runs. */
void parking_on_resumed(struct job *j);

#endif
