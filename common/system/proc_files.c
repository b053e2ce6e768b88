/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks /proc/PID/fd and /proc/PID/maps for the files that a process uses; see proc_files.h. */
#include "common/system/proc_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "common/system/proc.h"

bool proc_file_describe(struct proc_file *file)
{
	struct statx target;
	struct stat link;

	if (statx(AT_FDCWD, file->link, AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &target) < 0 ||
	    !(S_ISREG(target.stx_mode) || S_ISFIFO(target.stx_mode)) ||
	    lstat(file->link, &link) < 0)
		return false;
	file->dev = makedev(target.stx_dev_major, target.stx_dev_minor);
	file->ino = target.stx_ino;
	file->is_pipe = S_ISFIFO(target.stx_mode);
	/* The link's mode tells how the file was opened; O_PATH leaves it empty. */
	file->writable = link.st_mode & S_IWUSR;
	file->readable = link.st_mode & S_IRUSR;
	return file->readable || file->writable;
}

struct walk {
	proc_file_fn *fn;
	void *arg;
	int64_t end_ms; /* or 0 */
	int result;     /* ends the walk */
};

static bool goes_on(struct walk *w)
{
	if (w->result == 0 && w->end_ms && clock_ms() >= w->end_ms)
		w->result = -ETIME;
	return w->result == 0;
}

/* A process that has ended has no files. One that we could not look at may have any. */
static void note_error(struct walk *w, int error)
{
	if (error == -ENOMEM || error == -EMFILE || error == -ENFILE)
		w->result = error;
}

static int walk_process(pid_t pid, struct walk *w,
			int (*visit_mapping)(void *arg, const struct proc_mapping *m))
{
	struct proc_file file = {.pid = pid};
	_cleanup_(proc_fds_done) struct proc_fds f = {0};

	note_error(w, proc_fds_open(&f, pid));
	while (goes_on(w) && proc_fds_next(&f)) {
		snprintf(file.link, sizeof(file.link), "/proc/%d/fd/%d", (int)pid, f.number);
		if (proc_file_describe(&file))
			w->result = w->fn(w->arg, &file);
	}
	/* A loader maps a file and then closes it, so the mappings come last. */
	if (w->result == 0)
		note_error(w, proc_maps_each(pid, visit_mapping, w));
	return w->result;
}

static int visit_shared_mapping(void *arg, const struct proc_mapping *m)
{
	struct proc_file file = {.pid = m->pid, .mapped = true};
	struct walk *w = arg;

	if (!goes_on(w) || !m->shared)
		return w->result;
	proc_maps_link(m, file.link);
	if (proc_file_describe(&file))
		w->result = w->fn(w->arg, &file);
	return w->result;
}

static int walk_files(pid_t pid, struct walk *w)
{
	return walk_process(pid, w, visit_shared_mapping);
}

static int walk_others(int (*walk)(pid_t pid, struct walk *w), struct walk w)
{
	const pid_t self = getpid();
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *e;
	int r = fd_opendir(AT_FDCWD, own_proc_path(), &d);

	while (r == 0 && (e = readdir(d))) {
		const pid_t pid = (pid_t)number_parse(e->d_name, 1, INT32_MAX);

		if (pid > 0 && pid != self)
			r = walk(pid, &w);
	}
	return r;
}

int proc_files_of_others(proc_file_fn *fn, void *arg)
{
	return walk_others(walk_files, (struct walk){.fn = fn, .arg = arg});
}

struct device_walk {
	dev_t dev;
	int (*fn)(void *arg, uint64_t ino);
	void *arg;
};

static int visit_on_device(void *arg, const struct proc_file *file)
{
	const struct device_walk *w = arg;

	return file->dev == w->dev ? w->fn(w->arg, file->ino) : 0;
}

static int visit_any_mapping(void *arg, const struct proc_mapping *m)
{
	struct walk *w = arg;

	w->result = w->fn(w->arg, &(struct proc_file){.dev = m->dev, .ino = m->inode});
	return w->result;
}

/* A main thread that has exited shows no files, though its process may run on. */
static pid_t find_live_thread(pid_t pid)
{
	_cleanup_dir_ DIR *d = NULL;
	const struct dirent *e;
	struct proc_stat st;

	if (proc_stat(pid, &st) < 0 || st.state != 'Z' ||
	    fd_opendir(AT_FDCWD, proc_path(pid, "task").s, &d) < 0)
		return pid;
	while ((e = readdir(d))) {
		const pid_t tid = (pid_t)number_parse(e->d_name, 1, INT32_MAX);

		if (tid > 0 && tid != pid)
			return tid;
	}
	return pid;
}

static int walk_live_thread(pid_t pid, struct walk *w)
{
	return walk_files(find_live_thread(pid), w);
}

int proc_files_of_live_threads(proc_file_fn *fn, void *arg, int64_t end_ms)
{
	return walk_others(walk_live_thread, (struct walk){.fn = fn, .arg = arg, .end_ms = end_ms});
}

static int walk_device(pid_t pid, struct walk *w)
{
	return walk_process(find_live_thread(pid), w, visit_any_mapping);
}

int proc_files_on_device(dev_t dev, int (*fn)(void *arg, uint64_t ino), void *arg)
{
	struct device_walk on = {dev, fn, arg};

	return walk_others(walk_device, (struct walk){.fn = visit_on_device, .arg = &on});
}
