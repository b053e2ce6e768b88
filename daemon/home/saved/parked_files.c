/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the passes over the images of parked jobs; see parked_files.h. */
#include "daemon/home/saved/parked_files.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/number.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/disk_task.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/holders.h"

#define RETRY_SECONDS 2.0
#define TIDY_SECONDS 60.0 /* between passes, while there are files */

struct entry {
	struct parked_file file;
	struct parked_path path;
	enum parked_verdict verdict;
	bool lacks_holder;
};

static struct {
	struct mosixd *d;
	const struct parked_files_owner *owner;
	enum { PASS_NONE, PASS_LISTING, PASS_ACTING } phase;
	uint64_t begun, wanted; /* numbers of passes */
	struct ev_timer timer;
	struct disk_task task;
	int last_error;

	/* These belong to the thread while there is one. */
	struct entry *entries;
	size_t count, capacity;
	int error;
} files;

/* ------------------------------------------------------------------ the threads */

static bool parse_name(const char *name, struct parked_file *ret)
{
	uint32_t parts[4];

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		uint64_t number;

		if (i && *name != '.')
			return false;
		name += i > 0;
		if (!number_take(&name, 10, &number) || number > UINT32_MAX)
			return false;
		parts[i] = (uint32_t)number;
	}
	ret->image = (struct parked_image){jobid_make(parts[0], parts[1]), parts[2], parts[3]};
	ret->kind = *name ? PARKED_FILE_UNFINISHED : PARKED_FILE_READY;
	if (strcmp(name, PARKED_TAKEN) == 0)
		ret->kind = PARKED_FILE_TAKEN;
	if (strncmp(name, PARKED_HOLDER, strlen(PARKED_HOLDER)) == 0)
		ret->kind = PARKED_FILE_OF_HOLDER;
	return true;
}

static bool has_image(struct parked_image of)
{
	for (const struct entry *e = files.entries; e < files.entries + files.count; e++)
		if (e->file.kind != PARKED_FILE_OF_HOLDER && e->file.image.job == of.job &&
		    e->file.image.saved_gen == of.saved_gen)
			return true;
	return false;
}

static void look_at_holders(void)
{
	for (size_t i = 0; i < files.count; i++) {
		struct entry *e = &files.entries[i];

		if (e->file.kind != PARKED_FILE_OF_HOLDER)
			continue;
		e->file.has_image = has_image(e->file.image);
		e->lacks_holder = !strcmp(e->path.s, parked_path(e->file.image, PARKED_HOLDER).s) &&
				  holder_is_missing(e->path.s);
	}
}

static void list_files(void)
{
	_cleanup_dir_ DIR *dir = NULL;

	files.error = fd_opendir(AT_FDCWD, PARKED_DIR, &dir);
	while (files.error == 0) {
		const struct dirent *found;
		struct entry e = {0};

		errno = 0;
		found = readdir(dir);
		if (!found) {
			files.error = -errno;
			return;
		}
		snprintf(e.path.s, sizeof(e.path.s), PARKED_DIR "/%.95s", found->d_name);
		if (parse_name(found->d_name, &e.file))
			files.error = ARRAY_APPEND(files.entries, files.capacity, files.count, e);
	}
	if (files.error == -ENOENT)
		files.error = 0;
}

static void carry_out(struct entry *e)
{
	_cleanup_fd_ int dir = -1;

	if (e->verdict == PARKED_REMOVE && FAIL_POINT("daemon/parked/remove") == 0)
		(void)unlink(e->path.s); /* a later pass tries again */
	if (e->verdict != PARKED_TAKE_BACK)
		return;
	e->file.image.next_gen++;
	dir = open(PARKED_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0 || rename(e->path.s, parked_path(e->file.image, "").s) < 0 || fsync(dir) < 0) {
		files.error = -errno;
		e->verdict = PARKED_KEEP;
	}
}

static int run_phase(void *unused)
{
	if (files.phase == PASS_LISTING) {
		list_files();
		look_at_holders();
	} else {
		for (size_t i = 0; i < files.count; i++)
			carry_out(&files.entries[i]);
	}
	return 0;
}

/* ------------------------------------------------------------------ the loop */

static void end_pass(int error)
{
	if (error < 0 && error != files.last_error)
		log_warn("Cannot use %s: %s; trying again", PARKED_DIR, strerror(-error));
	files.last_error = error;
	files.phase = PASS_NONE;
	if (error < 0)
		timer_restart(files.d->loop, &files.timer, RETRY_SECONDS, 0.0);
	else if (files.wanted > files.begun)
		timer_restart(files.d->loop, &files.timer, 0.0, 0.0);
	else if (files.count)
		timer_restart(files.d->loop, &files.timer, TIDY_SECONDS, 0.0);
	free(steal_ptr(files.entries));
	files.count = files.capacity = 0;
	if (error == 0)
		files.owner->pass_done(files.d, files.begun);
}

static void judge(struct entry *e)
{
	e->verdict = files.owner->judge(files.d, &e->file);
	if (e->lacks_holder && e->verdict == PARKED_KEEP)
		holder_start(jobs_find(files.d, e->file.image.job), e->path.s);
}

static void on_phase_ended(void *unused, int r)
{
	if (r < 0) {
		end_pass(r);
		return;
	}
	if (files.phase == PASS_LISTING && files.error == 0 && files.count) {
		for (size_t i = 0; i < files.count; i++)
			judge(&files.entries[i]);
		files.phase = PASS_ACTING;
		disk_task_start(&files.task);
		return;
	}
	for (size_t i = 0; i < files.count; i++)
		if (files.entries[i].verdict == PARKED_TAKE_BACK)
			files.owner->taken_back(files.d, files.entries[i].file.image);
	end_pass(files.error);
}

static void begin_pass(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	files.begun++;
	files.phase = PASS_LISTING;
	disk_task_start(&files.task);
}

uint64_t parked_files_request_pass(void)
{
	if (files.d && files.phase == PASS_NONE)
		timer_restart(files.d->loop, &files.timer, 0.0, 0.0);
	files.wanted = files.begun + 1;
	return files.wanted;
}

static int mark_as_used(void *arg)
{
	const struct parked_image *image = arg;

	return rename(parked_path(*image, PARKED_TAKEN).s, parked_path(*image, ".used").s);
}

/* A pass removes it later, which takes much longer. */
void parked_files_discard(struct parked_image image)
{
	static struct parked_image used;
	static struct disk_task task = {.work = mark_as_used, .arg = &used};

	if (!disk_task_is_idle(&task))
		return;
	used = image;
	(void)disk_task_call(&task);
}

static void on_holder_wanted(void)
{
	parked_files_request_pass();
}

/* The administrator may have mounted a disk there since the last call. */
static int examine_directory(void *unused)
{
	struct statfs fs;
	int r = mkdir_p(PARKED_DIR, 0700);

	if (r == 0)
		r = holders_watch_directory();
	if (r == 0 && statfs(PARKED_DIR, &fs) < 0)
		return -errno;
	return r == 0 && (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC) ? -ENOTSUP : r;
}

int parked_files_check(struct err *e)
{
	static struct disk_task task = {.work = examine_directory};
	int r = holders_watch(files.d->loop, on_holder_wanted);

	if (r < 0)
		return err_sys(e, r, "its home cannot watch " PARKED_DIR);
	r = disk_task_call(&task);
	if (r == -ENOTSUP)
		return err_set(e, r, "its home keeps " PARKED_DIR " in memory; mount a disk there");
	return r < 0 ? err_sys(e, r, "its home cannot use " PARKED_DIR) : 0;
}

void parked_files_start(struct mosixd *d, const struct parked_files_owner *owner)
{
	files.d = d;
	(void)parked_files_check(NULL); /* a later check reports a failure */
	files.owner = owner;
	files.task = (struct disk_task){.loop = d->loop, .work = run_phase, .done = on_phase_ended};
	timer_start(d->loop, &files.timer, begin_pass, NULL, 0.0, 0.0);
}

void parked_files_stop(void)
{
	if (!files.d)
		return;
	(void)disk_task_wait(&files.task);
	holders_unwatch(files.d->loop);
	ev_timer_stop(files.d->loop, &files.timer);
	free(files.entries);
	memset(&files, 0, sizeof(files));
}
