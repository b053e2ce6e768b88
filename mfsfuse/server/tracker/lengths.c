/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds and measures the files of a write log; see lengths.h. */
#include "mfsfuse/server/tracker/lengths.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/file_birth.h"

#define WALK_NAMES_MAX 1024u
#define WALK_DIRS_MAX 128
#define WHOLE_BYTES_MAX (128u << 20) /* of all files that one request hashes whole */

/* A search of the job's working directories, nearest files first. */
struct walk {
	struct watch *w;
	uid_t uid;
	int64_t start_nsec; /* of the job */
	char *dirs[WALK_DIRS_MAX];
	size_t dir_count, names;
};

static void add_file(struct watch *w, const struct local_file *file, enum witness_use use,
		     bool is_doubtful)
{
	WITH_LOG(log, w);
	struct logged_file *f = write_log_add(log, &file->key, &file->dir_key, file->name);

	if (!f)
		return;
	f->now.use = MAX(f->now.use, use);
	if (use != WITNESS_CLOSED)
		f->state = FILE_CHANGED;
	if (is_doubtful)
		f->facts.foreign = log->epoch;
}

static void add_closed_file(const struct walk *walk, const struct local_file *file)
{
	const bool is_older = file_birth_here(file->fd) < walk->start_nsec;
	WITH_LOG(log, walk->w);
	struct logged_file *f = write_log_find(log, &file->key);

	/* The job knows its file by the old name, if somebody has renamed it. */
	if (!f || !f->facts.written)
		f = write_log_add(log, &file->key, &file->dir_key, file->name);
	if (!f)
		return;
	f->is_older_than_job = is_older;
	/* An empty file may well be the output of the command that saves the job. */
	if (log->epoch == WRITE_LOG_FIRST_EPOCH && !f->facts.seen_nsec && file->st.st_size &&
	    file_time_nsec(file->st.st_mtim) >= walk->start_nsec)
		f->facts.written = WRITE_LOG_FIRST_EPOCH;
}

/* The log leaves these out: a later checkpoint replaces them, and its writer ends at once. */
static bool is_checkpoint(const struct walk *walk, const struct local_file *file)
{
	_cleanup_fd_ int fd = -1;

	{
		WITH_LOG(log, walk->w);
		if (write_log_find(log, &file->key))
			return false;
	}
	fd = local_file_read(file);
	return checkpoint_has_magic(fd);
}

static void add_directory(struct walk *walk, const char *path)
{
	for (size_t i = 0; i < walk->dir_count; i++)
		if (strcmp(walk->dirs[i], path) == 0)
			return;
	if (walk->dir_count < WALK_DIRS_MAX && (walk->dirs[walk->dir_count] = strdup(path)))
		walk->dir_count++;
}

static void walk_directory(struct walk *walk, const char *top)
{
	const struct local_files *files = watch_files(walk->w);
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	LOCAL_FILE(file);

	if (local_files_open(files, top, &file) < 0 || fd_opendir(file.fd, ".", &dir) < 0)
		return;
	{
		WITH_LOG(log, walk->w);
		write_log_place(log, &file.key, top, false);
	}
	while (walk->names++ < WALK_NAMES_MAX && (e = readdir(dir))) {
		char path[PATH_MAX + NAME_MAX + 1];

		snprintf(path, sizeof(path), "%s/%s", top, e->d_name);
		if (e->d_name[0] == '.' || local_files_is_mount_point(dirfd(dir), e->d_name) ||
		    local_files_open(files, path, &file) < 0 || file.st.st_uid != walk->uid)
			continue;
		if (S_ISDIR(file.st.st_mode))
			add_directory(walk, path);
		else if (S_ISREG(file.st.st_mode) && !is_checkpoint(walk, &file))
			add_closed_file(walk, &file);
	}
}

/* ------------------------------------------------------------------ measuring */

static size_t list_changed(struct watch *w, struct file_facts **ret)
{
	size_t count = 0, room = 0;
	WITH_LOG(log, w);

	for (struct logged_file *f = log->files; f; f = f->hh.next)
		if (f->state == FILE_CHANGED && ARRAY_APPEND(*ret, room, count, f->facts) == 0)
			f->state = FILE_BEING_MEASURED;
	return count;
}

/* Returns true if the job writes the file, and the checkpoint may not hold it. */
static bool note_length(struct watch *w, const struct local_file *file, uint64_t sum,
			uint64_t whole)
{
	WITH_LOG(log, w);
	struct logged_file *f = write_log_find(log, &file->key);

	if (!f || f->state != FILE_BEING_MEASURED)
		return false;
	f->state = FILE_MEASURED;
	f->now.bytes = (uint64_t)file->st.st_size;
	f->now.sum = sum;
	f->now.whole = whole;
	if (!f->facts.seen_nsec)
		f->facts.seen_nsec = clock_read_nsec(CLOCK_REALTIME);
	return f->now.use == WITNESS_APPENDS || f->now.use == WITNESS_STREAM ||
	       (f->now.use == WITNESS_CLOSED && f->facts.written);
}

/* Opens the file where it is now, and notes that place if its directory has none. */
static bool find_file(struct watch *w, const struct file_facts *facts, struct local_file *ret)
{
	char dir[PATH_MAX];

	if (local_files_locate(watch_files(w), &facts->dir, dir) < 0)
		return false;
	{
		WITH_LOG(log, w);
		write_log_place(log, &facts->dir, dir, false);
	}
	return local_files_open_in(watch_files(w), dir, facts->name, ret) == 0 &&
	       local_file_is(ret, &facts->key);
}

/* The checkpoint has the sums of open files, and the job has written no file before its start. */
static bool needs_whole_sum(struct watch *w, const struct witness_request *m,
			    const struct local_file *file)
{
	WITH_LOG(log, w);
	const struct logged_file *f = write_log_find(log, &file->key);

	return f && f->now.use == WITNESS_CLOSED &&
	       (uint64_t)file_time_nsec(file->st.st_mtim) / 1000 + 1000000 >= m->first_start_usec;
}

static void measure_changed(struct watch *w, const struct witness_request *m)
{
	_cleanup_free_ struct file_facts *changed = NULL;
	const size_t count = list_changed(w, &changed);
	uint64_t room = WHOLE_BYTES_MAX;
	LOCAL_FILE(file);

	for (size_t i = 0; i < count; i++) {
		_cleanup_fd_ int fd =
			find_file(w, &changed[i], &file) ? local_file_read(&file) : -1;
		const uint64_t bytes = fd < 0 ? 0 : (uint64_t)file.st.st_size;
		struct sample sample;
		uint64_t whole = 0;

		if (fd < 0 || !local_files_sample(fd, bytes, &sample))
			continue;
		if (!sample.is_whole && bytes <= room && needs_whole_sum(w, m, &file)) {
			whole = local_files_sum(fd, bytes);
			room -= bytes;
		}
		/* After a power cut, the file must still have what the job will not write again. */
		if (note_length(w, &file, sample.sum, whole))
			watch_sync(steal_fd(&fd));
	}
}

/* ------------------------------------------------------------------ directories */

static size_t list_placed(struct watch *w, struct object_key **ret)
{
	size_t count = 0, room = 0;
	WITH_LOG(log, w);

	for (const struct logged_file *f = log->files; f; f = f->hh.next)
		if (f->path)
			(void)ARRAY_APPEND(*ret, room, count, f->facts.key);
	return count;
}

/* The job's memory and the new checkpoint know a directory by the path that it has now. */
static void follow_directories(struct watch *w)
{
	_cleanup_free_ struct object_key *dirs = NULL;
	const size_t count = list_placed(w, &dirs);
	LOCAL_FILE(file);

	for (size_t i = 0; i < count; i++) {
		char path[PATH_MAX];

		if (!watch_find_place(w, &dirs[i], path) ||
		    (local_files_open(watch_files(w), path, &file) == 0 &&
		     local_file_is(&file, &dirs[i])) ||
		    local_files_locate(watch_files(w), &dirs[i], path) < 0)
			continue;
		WITH_LOG(log, w);
		write_log_place(log, &dirs[i], path, true);
	}
}

/* ------------------------------------------------------------------ requests */

struct marking {
	struct watch *w;
	bool has_unsent_output;
};

static void add_open_file(void *arg, const struct witness_file *f)
{
	const struct marking *k = arg;
	LOCAL_FILE(file);

	if (local_files_open(watch_files(k->w), f->path, &file) == 0 && S_ISREG(file.st.st_mode))
		add_file(k->w, &file, f->use, f->use == WITNESS_STREAM && k->has_unsent_output);
}

static void forget_uses(struct watch *w)
{
	WITH_LOG(log, w);

	for (struct logged_file *f = log->files; f; f = f->hh.next)
		f->now.use = WITNESS_CLOSED;
}

static void add_open_files(struct watch *w, const struct witness_request *m)
{
	struct marking k = {w, m->flags & WITNESS_UNSENT_OUTPUT};
	struct witness_file f;

	forget_uses(w);
	for (struct unpacker u = witness_data(m); witness_next_file(&u, &f);)
		if (f.use < WITNESS_WORKS_IN)
			add_open_file(&k, &f);
	local_files_each_stream(watch_files(w), m->deputy, add_open_file, &k);
}

void lengths_prepare(struct watch *w, const struct witness_request *m)
{
	struct walk walk = {
		.w = w, .uid = m->uid, .start_nsec = (int64_t)(m->first_start_usec * 1000)};
	struct witness_file f;

	{
		WITH_LOG(log, w);
		write_log_make_room(log);
	}
	follow_directories(w);
	add_open_files(w, m);
	for (struct unpacker u = witness_data(m); witness_next_file(&u, &f);)
		if (f.use == WITNESS_WORKS_IN)
			add_directory(&walk, f.path);
	for (size_t i = 0; i < walk.dir_count; i++)
		walk_directory(&walk, walk.dirs[i]);
	for (size_t i = 0; i < walk.dir_count; i++)
		free(walk.dirs[i]);
	measure_changed(w, m);
}

/* The epoch begins before the measuring, so that it covers each write beyond a length. */
void lengths_mark(struct watch *w, const struct witness_request *m)
{
	{
		WITH_LOG(log, w);
		log->epoch++;
		log->epoch_nsec = clock_read_nsec(CLOCK_REALTIME_COARSE);
	}
	add_open_files(w, m);
	measure_changed(w, m);
	WITH_LOG(log, w);
	write_log_mark(log, m->checkpoint);
}

static void add_returned_file(struct watch *w, const char *path)
{
	LOCAL_FILE(file);

	if (local_files_open(watch_files(w), path, &file) < 0 || !S_ISREG(file.st.st_mode))
		return;
	WITH_LOG(log, w);
	struct logged_file *f = write_log_add(log, &file.key, &file.dir_key, file.name);

	if (f)
		f->has_returned = true;
}

void lengths_adopt(struct watch *w, const struct witness_request *m, uint32_t epoch,
		   const struct path_set *returned)
{
	for (size_t i = 0; i < returned->count; i++)
		add_returned_file(w, returned->paths[i]);
	add_open_files(w, m);
	measure_changed(w, m);
	WITH_LOG(log, w);
	write_log_adopt(log, epoch);
}
