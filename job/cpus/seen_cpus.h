/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Processes divide their work by the count of CPUs, so a job sees the same CPUs on every node. They
 * are those of home. But a job that its user has put on a node or into the queue sees those of the
 * node where it starts. On a node with other CPUs, the job gets files in place of /proc/cpuinfo,
 * /proc/stat and /sys/devices/system/cpu, and its tether answers for its set of CPUs
 * (job/guest/tether/affinity_calls.h).
 */
#ifndef MOSIX_JOB_CPUS_SEEN_CPUS_H
#define MOSIX_JOB_CPUS_SEEN_CPUS_H

#include "common/err.h"
#include "common/system/cpu_mask.h"
#include "proto/mosix.pb-c.h"

/*
 * Home calls this for each new copy. @is_new: the program is about to begin. It may leave
 * spec->seen_cpus NULL.
 */
void seen_cpus_update(Mosix__JobSpec *spec, bool is_new);
/* Returns this node's CPUs if the job has seen none yet, else NULL. Home keeps them in the spec. */
Mosix__SeenCpus *seen_cpus_of_first_copy(const Mosix__JobSpec *spec, bool at_home);

static inline struct cpu_mask seen_cpus_mask(ProtobufCBinaryData set)
{
	return cpu_mask_from_bytes(set.data, set.len);
}

/* True if the job may use other CPUs here than it sees. */
bool seen_cpus_differ_in_set(const Mosix__JobSpec *spec, bool at_home);
/* True if this node's files show other CPUs than the job sees. */
bool seen_cpus_differ_in_files(const Mosix__JobSpec *spec);
/*
 * Covers those files if they differ, in the container of process @init, which must have its /proc.
 * A move ignores these mounts, as it does later mounts (ckpt/files/later_mounts.h).
 */
int seen_cpus_cover_files(const Mosix__JobSpec *spec, pid_t init, struct err *e);

#endif
