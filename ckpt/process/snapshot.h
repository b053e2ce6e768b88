/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A snapshot lists a job's processes and what each of them holds: descriptors, mapped files, and
 * its working directory, root directory and program. Take one for each look at a job, and a new one
 * after a freeze or restore.
 *
 * The job decides how much there is to read. So a snapshot reads each list and each fact from /proc
 * only when it is first asked for, and then remembers it. In a running job two facts of one
 * descriptor may therefore belong to different files.
 *
 * A snapshot never keeps one of the job's files open. It reads with the caller's rights (see
 * file_reader.h), and only holding_stat_now() can wait for a file server.
 */
#ifndef MOSIX_CKPT_PROCESS_SNAPSHOT_H
#define MOSIX_CKPT_PROCESS_SNAPSHOT_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "ckpt/process/carried_file.h"
#include "common/cleanup.h"
#include "common/files/lent_file.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define _cleanup_snapshot_ _cleanup_(snapshot_freep)

struct snapshot;
struct job_process;

/* A walk yields the kinds in this order, and each kind by ascending number or address. */
enum holding_kind {
	HOLDS_LINK = 1,
	HOLDS_DESCRIPTOR = 2,
	HOLDS_MAPPING = 4, /* of a file, which the kernel may have made for shared memory */
};

/* Checkpoints store these numbers. */
enum held_link { HELD_CWD, HELD_ROOT, HELD_PROGRAM, HELD_LINKS };

/* One thing that a process holds. It lives as long as its snapshot. */
struct holding {
	struct job_process *process;
	const struct proc_mapping *mapping; /* without its name; NULL for the other kinds */
	pid_t pid;
	enum holding_kind kind;
	int number; /* the descriptor, or enum held_link */

	/* private */
	bool has_access, is_stat_fresh;
	uint8_t access;
	char *name;
	struct statx *stat;
};

/* ------------------------------------------------------------------ the job */

/* These may return NULL, which all functions take for a snapshot that lacked memory. */
struct snapshot *snapshot_take(const char *cgroup);
struct snapshot *snapshot_take_of(const pid_t *pids, size_t count);
void snapshot_freep(struct snapshot **s);

/*
 * Returns a negative errno if the walks so far have missed something: the cgroup could not be
 * listed, or we lacked memory or descriptors. A process that has exited just holds nothing.
 */
int snapshot_error(const struct snapshot *s);
/* From now on, all walks of this process skip the descriptors of these files, at most CARRIED_MAX.
 */
void snapshot_hide(const struct carried_file *files, size_t count);
/* The same for one more lent file, of at most LENT_MAX, unless it is open only for reading. */
void snapshot_hide_lent(const struct lent_file *file);
/* Undoes that for all lent files. */
void snapshot_show_lent(void);
/* Exempts @s from both, for a search of the others who have a file open. */
void snapshot_show_hidden(struct snapshot *s);
/*
 * Lets the walks of @s skip the files of processes that have other mounts than @init. These may lie
 * on the job's own FUSE server, and an overlay makes even root wait for that.
 */
void snapshot_hide_containers(struct snapshot *s, pid_t init);
bool snapshot_has_process(const struct snapshot *s, pid_t pid);

/* A walk begins with NULL: `for (struct holding *h = NULL; snapshot_next(s, kinds, &h);)`. */
bool snapshot_next_process(struct snapshot *s, struct job_process **p);
bool snapshot_next(struct snapshot *s, unsigned int kinds, struct holding **h);
/* Walks the descriptors that snapshot_hide_lent() hides. Returns the file of *@h, or NULL. */
const struct lent_file *snapshot_next_lent(struct snapshot *s, struct holding **h);

/*
 * Takes a snapshot of @cgroup, and calls @fn for each socket until it returns non-zero. Returns
 * that value or a negative errno. @number is the process's descriptor, and @fd a borrowed copy.
 */
int snapshot_each_socket(const char *cgroup, int (*fn)(void *arg, pid_t pid, int number, int fd),
			 void *arg);

/* ------------------------------------------------------------------ one process */

pid_t process_pid(const struct job_process *p);
/* As proc_ns_pid(). */
int process_inner_pid(struct job_process *p, pid_t *ret);
/* Returns 0 if the lists of these @kinds are complete, or a negative errno: -ESRCH if it is gone.
 */
int process_list(struct job_process *p, unsigned int kinds);
bool process_next(struct job_process *p, unsigned int kinds, struct holding **h);
/* Finds a link or descriptor by its number, or a mapping by an address in it. May return NULL. */
struct holding *process_find(struct job_process *p, enum holding_kind kind, uint64_t key);

/* ------------------------------------------------------------------ one holding */

/* Returns its link in /proc, which leads to the file whatever has become of the name. */
struct proc_path holding_link(const struct holding *h);
/*
 * These return the target of that link, and a descriptor's fdinfo; or NULL with errno set. A text
 * is valid until the same function is called for another holding of the snapshot.
 */
const char *holding_name(struct holding *h);
const char *holding_info(struct holding *h);
/* True if the name begins with @prefix, such as "socket:[" or "anon_inode:inotify". */
bool holding_is(struct holding *h, const char *prefix);
/* True if this descriptor and the descriptor @number of @pid are one open file. */
bool holding_is_same_file(const struct holding *h, pid_t pid, int number);
/* Returns the lent file that this descriptor is if it has the attributes @st; or NULL. */
const struct lent_file *holding_find_lent(const struct holding *h, const struct statx *st);
/* True if its process has no path to the file, as for a lent one. */
bool holding_is_on_foreign_mount(struct holding *h);
/* Returns R_OK and W_OK as the file was opened; 0 for O_PATH, or if it has been closed. */
int holding_access(struct holding *h);
/* Get the basic attributes and the mount: from the kernel's cache, or as stat() does. */
bool holding_stat(struct holding *h, struct statx *ret);
bool holding_stat_now(struct holding *h, struct statx *ret);

#endif
