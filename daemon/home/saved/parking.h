/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The home side of parking (doc/scheduling.md). A parked job has no copy, only an image on home's
 * disk. Its node is 0 until it resumes.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_PARKING_H
#define MOSIX_DAEMON_HOME_SAVED_PARKING_H

#include <stdint.h>

#include "daemon/base/events.h"
#include "proto/mosix.pb-c.h"

struct job;
struct node;
struct requester;

/* ---------------------------------------------------------------- for the higher parts */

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
 * Resumes a job that wants it, on a node that suits it. Returns false if that cannot begin,
 * which leaves @grant unused. After any failure the job stays parked.
 */
bool job_resume(struct job *j, const struct node *n, uint64_t grant);
/* Handles mosixctl migrate. */
void job_resume_for_user(struct job *j, struct node *n, const struct requester *who);

/*
 * Saves a job that is about to be stopped. Parks it for the reason @why, unless that is NULL or
 * fails; then it takes the last checkpoint of its series. Call it again until it returns false.
 */
bool job_save_before_stop(struct job *j, const char *why);
constexpr int64_t SAVE_PATIENCE_MS = 30000; /* for an obstacle to pass */
/* Handles mosixctl park. */
void job_park_for_user(struct job *j, const struct requester *who);

extern const struct subscriptions parking_subscriptions;

/* ---------------------------------------------------------------- for daemon/home/ */

/* Starts parked_files.h. Call it when the records are loaded. */
void parking_start(struct mosixd *d);
int parking_on_request(struct mosixd *d, uint32_t from, Mosix__ParkRequest *m);
/* Tells the requester that the job stays on its node. */
void parking_refused(const struct job *j, const struct requester *who, const char *why);
/* True if the job is parked, and its main process has @pid. */
bool parking_is_main_pid(const struct job *j, uint32_t pid);
/* True if the job is parked, and its copy @gen has left the image. */
bool parking_has_saved(const struct job *j, uint32_t gen);
/* True if a node with this NodeInfo.journal would still list the resumed copy, had that run. */
bool parking_trusts_journal(const struct job *j, uint64_t journal);
/* These two are only for a parked job. The first completes and sends its GuestStart. */
int parking_send_start(const struct job *j, Mosix__GuestStart m);
void parking_on_start_result(struct job *j, const Mosix__GuestStartResult *m);

/* ---------------------------------------------------------------- for life.c */

/* Returns what the table needs to know of a parked job. */
uint32_t parking_facts(const struct job *j);
/* The rest perform its actions, from PARK to UNPARK_FAILED. */
void parking_begin(struct job *j, const Mosix__GuestExited *m, Mosix__Parking *facts);
/* Ignores a job that is not parked. */
void parking_review(struct job *j);
void parking_record(struct job *j);
void parking_ack_saved_copy(const struct job *j);
void parking_confirm(struct job *j);
void parking_resume(struct job *j, const struct node *n);
void parking_note_trouble(struct job *j, const char *why);
void parking_take_back(struct job *j);
void parking_forget_journal(struct job *j);
void parking_distrust_record(struct job *j);
void parking_back_off(struct job *j);
void parking_forget_copy(struct job *j, uint32_t next_gen);
void parking_note_resumed(struct job *j);
/* @failure is for the user who waits for the parking or resume; NULL = success. */
void parking_leave(struct job *j, const char *failure);

#endif
