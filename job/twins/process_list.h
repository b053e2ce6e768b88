/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The format of ProcessList.list: the records of a job's processes, one after the other. */
#ifndef MOSIX_JOB_TWINS_PROCESS_LIST_H
#define MOSIX_JOB_TWINS_PROCESS_LIST_H

#include <string.h>

#include "common/pack.h"

constexpr size_t PROCESS_LIST_MAX = 4096; /* processes */
constexpr size_t PROCESS_LIST_BYTES = 512 << 10;
constexpr size_t PROCESS_NAME_BYTES = 16;
constexpr size_t PROCESS_ARGUMENTS_MAX = 32 << 10;
constexpr size_t PROCESS_RECORD_MIN = 3 * sizeof(uint32_t) + PROCESS_NAME_BYTES;

struct process_record {
	pid_t pid, group;
	char name[PROCESS_NAME_BYTES];
	const uint8_t *arguments; /* as in /proc/PID/cmdline */
	size_t length;
};

static inline void process_record_pack(struct packer *p, const struct process_record *r)
{
	pack_u32(p, (uint32_t)r->pid);
	pack_u32(p, (uint32_t)r->group);
	pack_raw(p, r->name, sizeof(r->name));
	pack_blob(p, r->arguments, r->length);
}

/* Returns false at the end of the list, and at an invalid record. */
static inline bool process_record_unpack(struct unpacker *u, struct process_record *ret)
{
	ret->pid = (pid_t)unpack_u32(u);
	ret->group = (pid_t)unpack_u32(u);
	unpack_copy(u, ret->name, sizeof(ret->name));
	ret->name[sizeof(ret->name) - 1] = '\0';
	ret->arguments = unpack_blob(u, PROCESS_ARGUMENTS_MAX, &ret->length);
	return !u->failed && ret->pid > 1 && ret->group >= 0;
}

#endif
