/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The instructions of which the tether's seccomp filter consists. */
#ifndef MOSIX_JOB_CARRIED_FILTER_WORDS_H
#define MOSIX_JOB_CARRIED_FILTER_WORDS_H

#include <stddef.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define LOAD_HIGH(field) \
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field) + 4)
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define HOLD BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)
/* Skips @yes instructions if the loaded value compares so to @value, otherwise @no. */
#define SKIP(test, value, yes, no) BPF_JUMP(BPF_JMP | (test) | BPF_K, (value), (yes), (no))

#endif
