/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A write log is what the write tracker knows of one job and of the jobs that are restored from it:
 * who has changed which file, and how long each file was at each checkpoint. This module does no
 * I/O.
 *
 * Time goes by epochs. Each checkpoint begins one, so "since the checkpoint" means "in its epoch or
 * a later one". Epoch 0 means never.
 *
 * The restored job will use its files by their names. So a file keeps the name under which the job
 * has last used it, a directory keeps its path, and a name stays in the write log when its file is
 * gone.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_WRITE_LOG_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_WRITE_LOG_H

#include <limits.h>

#include "common/witness/request.h"
#include "mfsfuse/server/changes/queue.h"
#include "mfsfuse/wire/hash_table.h"

#define WRITE_LOG_FILES_MAX 16384u
#define WRITE_LOG_MARKS_MAX 64u
#define WRITE_LOG_GONE_MAX 32u
/* Nobody has watched before the first checkpoint, so any change then may have been the job's. */
#define WRITE_LOG_FIRST_EPOCH 1u

/* A file as it was at the checkpoints of the epochs @first to @last. */
struct length {
	uint32_t first, last;
	uint64_t bytes;
	uint64_t sum;   /* see local_files_sample() */
	uint64_t whole; /* see local_files_sum(); 0 if it was left out */
	enum witness_use use;
};

struct file_facts {
	struct object_key key, dir;
	char name[NAME_MAX + 1];
	uint32_t created, renamed, removed, written; /* the last epoch in which the job did that */
	uint32_t foreign;  /* and in which somebody else may have changed it */
	uint32_t unseen;   /* and in which it changed just as the node went down */
	int64_t seen_nsec; /* a later mtime shows a change that was missed */
};

struct logged_file {
	struct file_facts facts;
	enum { FILE_CHANGED, FILE_BEING_MEASURED, FILE_MEASURED } state;
	struct length now;
	struct length *lengths;
	size_t length_count;
	char *path; /* of a directory at the last checkpoint or the job's first change, or NULL */
	int64_t placed_ms;      /* when an event has led to that path, or 0; it is not stored */
	bool is_older_than_job; /* and lies in its working directory; not stored either */
	bool has_returned;      /* a restore has just made it; not stored either */
	UT_hash_handle hh;
};

struct write_log {
	uint64_t job; /* whose writes count */
	pid_t deputy;
	uint32_t epoch;
	uint32_t gap;       /* the last epoch in which a file may have gone unnoticed */
	int64_t saved_nsec; /* it has all changes before this time */
	bool has_ended;     /* the job had ended by then */
	int64_t epoch_nsec; /* when the epoch began, or the write log was loaded */
	int64_t placed_ms;  /* the latest of its files */
	struct log_mark {
		uint8_t checkpoint[CHECKPOINT_ID_SIZE];
		uint32_t epoch;
		int64_t nsec; /* when that began, or 0 */
	} marks[WRITE_LOG_MARKS_MAX];
	size_t mark_count;
	struct logged_file *files;
	unsigned int name_count; /* of the entries that stand for no file */
	/* The job has renamed this file last, which may have replaced the next file that ends. */
	struct object_key last_renamed;
	/* Linux reports the end of a file before the removal of its name. These were temporary. */
	struct object_key just_gone[WRITE_LOG_GONE_MAX];
	unsigned int gone_count;
};

enum author {
	AUTHOR_OTHER,
	AUTHOR_UNKNOWN, /* it may have been a short-lived process of the job */
	AUTHOR_JOB,
	AUTHOR_REWIND,
};

/* How soon a change of the write log has to reach the disk. */
enum log_news {
	NEWS_NONE,
	NEWS_PLAIN,
	NEWS_URGENT,
};

void write_log_done(struct write_log *log);
struct logged_file *write_log_find(const struct write_log *log, const struct object_key *key);
/* Finds or adds a file, and sets its name. Returns NULL if there is no room. */
struct logged_file *write_log_add(struct write_log *log, const struct object_key *key,
				  const struct object_key *dir, const char *name);
/* Notes where a directory is, unless that is known. If it @has_moved, its files count as changed.
 */
void write_log_place(struct write_log *log, const struct object_key *dir, const char *path,
		     bool has_moved);
/* The directory has left @path. The names that the job has used in it stay there too. */
void write_log_keep_place(struct write_log *log, const struct object_key *dir, const char *path);
void write_log_drop(struct write_log *log, struct logged_file *f);
/* If room gets short, drops the entries that the job has not touched in this epoch. */
void write_log_make_room(struct write_log *log);
enum log_news write_log_note(struct write_log *log, const struct change_event *e,
			     enum author author, int64_t now_nsec);

/* Ties the present epoch, and the lengths of the measured files, to @checkpoint. */
void write_log_mark(struct write_log *log, const uint8_t *checkpoint);
/* Gives each open or returned file that has no length in @epoch its present one. */
void write_log_adopt(struct write_log *log, uint32_t epoch);
/* Returns zeroes if the checkpoint is unknown. */
struct log_mark write_log_mark_of(const struct write_log *log, const uint8_t *checkpoint);
/* Forgets the checkpoints after @epoch, because the job takes another course. */
void write_log_go_back(struct write_log *log, uint32_t epoch);
/* Linux reports no creation of a file from O_TMPFILE, and calls it "#INODE". */
bool write_log_is_nameless(const struct file_facts *f);
/* True if only the job has changed the files under this name since the checkpoint of @epoch. */
bool write_log_is_name_own(const struct write_log *log, const struct object_key *dir,
			   const char *name, uint32_t epoch);
/* Returns zeroes if the length is unknown. */
struct length write_log_length_at(const struct logged_file *f, uint32_t epoch);

void write_log_pack(const struct write_log *log, struct packer *p);
/* Fills the zeroed @log. If the data is malformed, returns false and leaves it zeroed. */
bool write_log_unpack(struct write_log *log, struct unpacker u);

#endif
