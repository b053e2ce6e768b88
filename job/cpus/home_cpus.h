/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Relatives divide their work by the count of CPUs, so an automatic child sees the CPUs of its home
 * on every node. Home describes them in the child's spec. On a node with other CPUs, the child gets
 * files in place of /proc/cpuinfo, /proc/stat and /sys/devices/system/cpu, and its tether answers
 * for its set of CPUs (job/guest/tether/affinity_calls.h).
 */
#ifndef MOSIX_JOB_CPUS_HOME_CPUS_H
#define MOSIX_JOB_CPUS_HOME_CPUS_H

#include "common/err.h"
#include "common/system/cpu_mask.h"
#include "proto/mosix.pb-c.h"

/* Home calls this for each new copy. It sets spec->home_cpus, or leaves it NULL. */
void home_cpus_describe(Mosix__JobSpec *spec);

static inline struct cpu_mask home_cpus_mask(ProtobufCBinaryData set)
{
	return cpu_mask_from_bytes(set.data, set.len);
}

/* The rest are for a copy away from home. */

/* True if the job may use other CPUs here than at home. */
bool home_cpus_differ_in_set(const Mosix__JobSpec *spec);
/* True if this node's files show other CPUs than home's. */
bool home_cpus_differ_in_files(const Mosix__JobSpec *spec);
/*
 * Covers those files if they differ, in the container of process @init, which must have its /proc.
 * A move ignores these mounts, as it does later mounts (ckpt/files/later_mounts.h).
 */
int home_cpus_cover_files(const Mosix__JobSpec *spec, pid_t init, struct err *e);

#endif
