/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks mosix-run's checkpoint files before the job starts, so that a mistake does not first show
 * hours later, at the first checkpoint. For --restore it reads the checkpoint's head, completes the
 * options from it, and refuses if the saved job needs a terminal that is missing.
 */
#include "cli/run/command/checkpoint_files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/saved_mounts.h"

static int prepare_series(struct run_checkpoint *c, struct run_opts *o, struct err *e)
{
	char copy[PATH_MAX] = "";
	const char *dir;

	if (o->checkpoint_file) {
		int r = path_absolute(o->checkpoint_file, c->series, sizeof(c->series));

		if (r < 0)
			return err_sys(e, r, "cannot write %s", o->checkpoint_file);
		o->checkpoint_file = c->series;
		strcpy(copy, c->series);
	}
	dir = dirname(copy);
	if (access(dir, R_OK | W_OK | X_OK) < 0)
		return err_sys(e, -errno,
			       "cannot write checkpoints in '%s' (see --checkpoint-file)", dir);
	return 0;
}

/* A job from an older or copied checkpoint must not displace the newer ones of its series. */
static void go_on_saving(const struct run_checkpoint *c, struct run_opts *o)
{
	const Mosix__JobSpec *saved = c->head.fields->spec;
	char latest[PATH_MAX];

	if (o->checkpoint_every || !saved->checkpoint_every)
		return;
	o->checkpoint_every = saved->checkpoint_every;
	o->keep = o->keep ? o->keep : saved->checkpoint_keep;
	o->recover = o->detach;
	if (!o->has_keep_files) {
		o->has_keep_files = saved->has_keep_files;
		o->keep_files_bytes = saved->keep_files;
	}
	if (!o->checkpoint_file && saved->checkpoint_file &&
	    realpath(saved->checkpoint_file, latest) && strcmp(latest, c->restore) == 0)
		o->checkpoint_file = saved->checkpoint_file;
}

static int prepare_restore(struct run_checkpoint *c, struct run_opts *o, struct err *e)
{
	_cleanup_fd_ int fd = -1;
	int r;

	if (realpath(o->restore, c->restore))
		fd = open(c->restore, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, -errno, "cannot open %s", o->restore);
	r = checkpoint_head_read(&c->head, fd, o->restore, e);
	if (r < 0)
		return r;
	for (int i = 0; i < 3; i++) {
		if (c->head.fields->spec->stdio[i] == MOSIX__STDIO_KIND__STDIO_TTY && !isatty(i))
			return err_set(
				e, -ENOTTY,
				"the saved job has a terminal as descriptor %d; restore it on one",
				i);
	}
	o->missing_mounts = saved_mounts_find_missing(c->head.fields->spec);
	go_on_saving(c, o);
	o->restore = c->restore;
	o->restore_head = &c->head;
	o->spread |= c->head.fields->spec->spread;
	if (o->spread && (o->node || o->best || o->home || o->lock || o->no_tether))
		return err_set(e, -EINVAL,
			       "the saved job runs under --spread, which excludes --node, --best, "
			       "--home, --lock and --no-tether");
	c->argv[0] = c->head.fields->spec->name ? c->head.fields->spec->name : c->restore;
	o->argv = c->argv;
	o->argc = 1;
	return 0;
}

int run_checkpoint_prepare(struct run_checkpoint *c, struct run_opts *o, struct err *e)
{
	const int r = o->restore ? prepare_restore(c, o, e) : 0;

	if (r == 0 && run_opts_lack_series(o))
		return err_set(e, -EINVAL, RUN_NO_SERIES);
	return r == 0 && o->checkpoint_every ? prepare_series(c, o, e) : r;
}
