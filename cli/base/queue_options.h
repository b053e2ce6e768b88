/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the options for the queue, which mosix-run and mosix-batch share. */
#ifndef MOSIX_CLI_BASE_QUEUE_OPTIONS_H
#define MOSIX_CLI_BASE_QUEUE_OPTIONS_H

#include <argp.h>
#include <stdint.h>

#include "proto/mosix.pb-c.h"

#define QUEUE_OPTIONS_AFTER_MAX 1000
#define QUEUE_OPTIONS_RETRY_MAX 100
/* Their sections in --help. */
#define QUEUE_OPTIONS_GROUP 2
#define QUEUE_OPTIONS_MORE 5

struct queue_options {
	bool queue; /* the parent parser may set it too, before ARGP_KEY_END */
	Mosix__QueueOptions message;
	uint64_t after[QUEUE_OPTIONS_AFTER_MAX]; /* for @message */
	uint64_t after_any[QUEUE_OPTIONS_AFTER_MAX];
	uint64_t memory; /* this and the rest: as in struct run_opts */
	uint32_t time_limit;
	const char *on_end;
};

/* The children of a parser. It must point child_inputs[0] to a zeroed struct queue_options. */
extern const struct argp_child queue_options_children[];

/* Returns false unless @text is a number from -PRIORITY_MAX to PRIORITY_MAX. */
bool queue_priority_parse(const char *text, int32_t *ret);

#define QUEUE_BAD_MEMORY "'%s' is not a memory size: write it like 512, 512M or 1.5G"
#define QUEUE_BAD_TIME "'%s' is not a time of a second or more: write it like 90s, 1.5h or 1:30:00"

/* These return 0 for a bad text. A size without a suffix means MiB, as in the classic mosrun. */
uint64_t queue_memory_bytes(const char *text);
uint32_t queue_time_seconds(const char *text);

/* Returns the seconds of a time in one of Slurm's forms with ':' or '-', or 0. */
double queue_clock_time_seconds(const char *text);

/* Sets the GPUs of @m from "[MODEL:]N". Returns false if @text is not that. @m borrows from it. */
bool queue_gpus_parse(char *text, Mosix__QueueOptions *m);

/*
 * Removes the variables that describe the queued job in which we run, if any. Call it for a new job
 * that is detached or queued; any other is a part of our job.
 */
void queue_forget_own_job(void);

/*
 * Prepares our environment for a job with the options @m, or NULL. It removes our own job's scratch
 * folder and nodes. It sets OMP_NUM_THREADS to an explicit --cpus, unless the user has set it; BLAS
 * and nproc obey that too. With --nodes it sets 1, because MPI starts a rank on each CPU.
 */
void queue_prepare_environment(const Mosix__QueueOptions *m);

#endif
