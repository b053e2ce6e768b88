/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives one request to the write tracker the files on this node's own file systems, where the
 * kernel sees every writer. Root only turns handles into paths and times. All else has the user's
 * rights.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_LOCAL_FILES_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_LOCAL_FILES_H

#include <limits.h>
#include <sys/fanotify.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/witness/request.h"
#include "mfsfuse/server/changes/queue.h"

#define TRACKER_NAME_EVENTS (FAN_CREATE | FAN_RENAME | FAN_DELETE | FAN_DELETE_SELF)

struct tracker_queues {
	struct change_queue *threads;
	struct change_queue *processes; /* see short_threads.h */
};

struct local_files;

struct local_file {
	int dir, fd; /* both with O_PATH */
	struct object_key key, dir_key;
	struct stat st;
	char path[PATH_MAX];
	const char *name;
};

#define LOCAL_FILE(f) _cleanup_(local_file_done) struct local_file f = {.dir = -1, .fd = -1}
void local_file_done(struct local_file *f);

/* @type is as in mountinfo. */
bool local_files_is_local(const char *type);

/* Also makes the queues report the changes on these file systems. Returns NULL on failure. */
struct local_files *local_files_new(struct tracker_queues queues, uid_t uid, gid_t gid);
/* The same for root, but it leaves out the disks below a file server that does not answer. */
struct local_files *local_files_new_soon(struct tracker_queues queues);
/* True if @key may lie on such a disk. */
bool local_files_is_out_of_reach(const struct local_files *all, const struct object_key *key);
void local_files_free(struct local_files *all);
uid_t local_files_user(const struct local_files *all);
/* Gives the thread the user's rights. Returns 0 or a negative errno. */
int local_files_become_user(const struct local_files *all);

/* Returns false if the file is gone. */
bool local_files_stat(const struct local_files *all, const struct object_key *key,
		      struct stat *ret);
/* Likewise for a directory. It is unchecked whether the user can reach that path. */
bool local_files_path_of(const struct local_files *all, const struct object_key *dir,
			 char ret[PATH_MAX]);

/*
 * These follow no symbolic link, and leave the thread with the user's rights. They return 0 or a
 * negative errno: -EREMOTE, with ret->st set, if the file lies elsewhere.
 */
int local_files_open(const struct local_files *all, const char *path, struct local_file *ret);
int local_files_open_in(const struct local_files *all, const char *dir, const char *name,
			struct local_file *ret);
/* This one follows links first. ret->path has none. */
int local_files_follow(const struct local_files *all, const char *path, struct local_file *ret);
/* Finds the path that the directory has now. */
int local_files_locate(const struct local_files *all, const struct object_key *dir,
		       char ret[PATH_MAX]);
bool local_file_is(const struct local_file *f, const struct object_key *key);

/* Visits the files that @deputy writes. */
void local_files_each_stream(const struct local_files *all, pid_t deputy,
			     void (*visit)(void *arg, const struct witness_file *f), void *arg);

/* Does not look at what is mounted there, whose server may hang. */
bool local_files_is_mount_point(int dir, const char *name);
/* Opens a regular file for reading. Returns the descriptor or a negative errno. */
int local_file_read(const struct local_file *f);

#define SAMPLE_BYTES ((size_t)32 << 10)

struct sample {
	uint64_t sum;
	bool is_whole; /* it covers all bytes */
	bool is_text;  /* a text that has grown and kept both ends was most likely appended to */
};

/* Hashes both ends of the first @bytes of @fd. Returns false if it cannot read them. */
bool local_files_sample(int fd, uint64_t bytes, struct sample *ret);
/* Hashes all of them. Returns 0 if it cannot read them. */
uint64_t local_files_sum(int fd, uint64_t bytes);

static inline int64_t file_time_nsec(struct timespec t)
{
	const int64_t second = 1000000000;

	if (t.tv_sec < 0 || t.tv_sec >= INT64_MAX / second)
		return INT64_MAX;
	return t.tv_sec * second + t.tv_nsec;
}

#endif
