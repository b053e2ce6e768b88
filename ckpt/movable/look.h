/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state and helpers that movable.c, files.c, sessions.c and sockets.c share while
 * movable_check() scans a job.
 */
#ifndef MOSIX_CKPT_MOVABLE_LOOK_H
#define MOSIX_CKPT_MOVABLE_LOOK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/movable/movable.h"
#include "common/system/mountinfo.h"

enum scan_ns {
	SCAN_NS_PID,
	SCAN_NS_MNT,
	SCAN_NS_USER,
	SCAN_NS_NET,
	SCAN_NS_IPC,
	SCAN_NS_UTS,
	SCAN_NS_CGROUP,
	SCAN_NS_TIME,
	_SCAN_NS_COUNT,
};

extern const char *const scan_ns_names[_SCAN_NS_COUNT];

struct scan_proc {
	pid_t pid;       /* as this node sees it */
	pid_t inner_pid; /* as the job sees it */
	char comm[32];
	char state;
	unsigned int threads;
	pid_t parent, tracer;
	unsigned int pid_ns_depth; /* of its pid namespace below ours */
};

/* A socket or one end of a pipe. Lists of these are sorted by inode. */
struct scan_end {
	uint64_t ino;
	struct scan_proc proc; /* the process that holds it */
	int fd;
	bool readable, writable; /* pipes: which end */
};

struct scan_end_list {
	struct scan_end *list;
	size_t count, size;
};

struct scan {
	struct movable *result;
	const char *cgroup;
	struct scan_proc init;
	ino_t ns[_SCAN_NS_COUNT]; /* of init */
	bool own_network;         /* TCP and UDP sockets move in any state */
	struct mount_table mounts;
	const ino_t *stdio; /* inodes of the pipes whose other end the guest holds */
	size_t stdio_count;
	bool is_grafted;
	struct scan_end_list sockets, pipes;
	size_t unread_bytes; /* of the TCP connections that have ended */
};

/* movable.c */

/* Adds the reason "Process 12 (name) " followed by the formatted text. */
void scan_add_reason(struct scan *scan, const struct scan_proc *p, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/*
 * These add the reasons that they find. They return 0 or a negative errno: -ESRCH if the process
 * has exited.
 */

/* movable.c */
int scan_process(struct scan *scan, const struct scan_proc *p);
/* files.c */
int scan_fds(struct scan *scan, const struct scan_proc *p);
int scan_maps(struct scan *scan, const struct scan_proc *p);
/* sessions.c */
int scan_sessions(struct scan *scan);
/* sockets.c */
int scan_sockets(struct scan *scan);
int scan_pipes(struct scan *scan);

/* files.c */

/*
 * Checks the file behind a /proc link (descriptor, cwd, mapping …): it must be on one of the job's
 * mounts, and of a kind that can move. In a reason, @name is followed by @what, such as "open
 * (descriptor 7)".
 */
int scan_path(struct scan *scan, const struct scan_proc *p, const char *path, const char *name,
	      const char *what);

/* movable.c */

/* @job_depth is the pid_ns_depth of the job's init, or 0 to read that process itself. */
int scan_read_process(pid_t pid, unsigned int job_depth, struct scan_proc *ret);
/* Returns a copy of the process's descriptor, or a negative errno. */
int endpoint_copy_fd(const struct scan_end *e);
bool scan_is_stdio(const struct scan *scan, uint64_t ino);
/* Returns the first entry with the inode @ino, or NULL. */
const struct scan_end *endpoint_find(const struct scan_end_list *ends, uint64_t ino);
/*
 * True if a process of the job holds "@kind:[@ino]" now; that process may have started during the
 * scan. @end is S_IRUSR or S_IWUSR for that end of a pipe, or 0 for any.
 */
bool scan_is_held(const struct scan *scan, const char *kind, uint64_t ino, mode_t end);

#endif
