/* SPDX-License-Identifier: GPL-2.0-or-later */
/* served.c and of_home.c share these types. The ID of a FUSE node encodes which file it is. */
#ifndef MOSIX_JOB_GUEST_PROC_NODE_H
#define MOSIX_JOB_GUEST_PROC_NODE_H

#include <dirent.h>
#include <limits.h>
#include <sys/stat.h>

#include "job/container/job_spec.h"
#include "job/guest/fuse/fuse_device.h"
#include "job/guest/job_copy.h"
#include "job/names/processes.h"

enum node_kind {
	NODE_FIXED,   /* a directory: /proc itself, or a mount point */
	NODE_NAME,    /* a link for a name that is no number */
	NODE_OWN,     /* a link for a process of the job; with tid, for a name in a deputy's */
	NODE_OF_HOME, /* the other fields are those of struct process_query */
};

union node {
	uint64_t id;
	struct {
		uint64_t number : 22, tid : 22, file : 5, kind : 2, is_deputy : 1;
		/* The kernel caches a link's text, so each lookup of home's gets a new ID. */
		uint64_t version : 12;
	};
};

constexpr uint32_t NODE_NUMBER_MAX = (1 << 22) - 1;
constexpr uint32_t NODE_VERSION_MAX = (1 << 12) - 1;

/* The start of a request, as the thread passes it to the guest's loop. */
struct passed_request {
	struct fuse_in_header head;
	union {
		struct fuse_access_in access;
		struct fuse_open_in open;
		struct fuse_read_in read;
		struct fuse_release_in release;
	};
};

/* Like the kernel's, the numbers of inodes have 32 bits. */
static inline struct fuse_attr node_describe(union node n, mode_t mode, struct process_answer a)
{
	return (struct fuse_attr){
		.ino = (uint32_t)(n.tid ? n.tid : n.number) | (uint32_t)n.file << 24 |
		       (uint32_t)n.kind << 29 | (uint32_t)(n.tid != 0) << 31,
		.size = S_ISLNK(mode) ? PATH_MAX - 1 : 0, /* the kernel ends its text there */
		.atime = a.time,
		.mtime = a.time,
		.ctime = a.time,
		.mode = mode,
		.nlink = 1,
		.uid = a.uid,
		.gid = a.gid,
	};
}

/* Appends an entry for FUSE_READDIR. The next one is at @offset, or behind it if that is 0. */
static inline void node_pack_entry(struct packer *p, const char *name, mode_t mode, uint64_t offset)
{
	static const uint8_t padding[sizeof(uint64_t)];
	struct fuse_dirent entry = {
		.ino = UINT32_MAX, .namelen = (uint32_t)strlen(name), .type = IFTODT(mode)};
	const size_t size = FUSE_DIRENT_SIZE(&entry);

	entry.off = offset ? offset : p->len + size;
	pack_raw(p, &entry, FUSE_NAME_OFFSET);
	pack_raw(p, name, entry.namelen);
	pack_raw(p, padding, size - FUSE_NAME_OFFSET - entry.namelen);
}

/* Home looks with the rights of the job's user. */
static inline bool node_sees_home(const struct job_copy *c, const struct fuse_in_header *h)
{
	return h->uid == c->spec->uid && (pid_t)h->pid != c->init;
}

static inline bool node_is_in_block(const Mosix__JobSpec *spec, uint32_t pid)
{
	return pid - spec->pids->first < spec->pids->count;
}

#endif
