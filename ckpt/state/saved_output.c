/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits the descriptor tables in a checkpoint's images; see saved_output.h. */
#include "ckpt/state/saved_output.h"

#include <errno.h>
#include <stdio.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/state/open_files.h"

enum { INIT_INPUT, INIT_PIPE, INIT_FILE, INIT_FDS };

struct redirection {
	struct {
		uint32_t id;
		int32_t type;
	} of_init[INIT_FDS];
	struct recorded_file file;
	Worker__OpenFiles *process; /* whose table is being edited */
};

static int note_table(ProtobufCMessage *entry, void *ret)
{
	*(uint32_t *)ret = ((Image__TaskIds *)entry)->files_id;
	return 0;
}

static int edit_table(int images, pid_t pid, image_editor *fn, struct redirection *all)
{
	uint32_t table = 0;
	char name[32];
	int r;

	snprintf(name, sizeof(name), "ids-%d.img", (int)pid);
	r = image_edit(images, name, IMAGE_MAGIC_IDS, &image__task_ids__descriptor, note_table,
		       &table);
	if (r < 0)
		return r == -ENOENT ? 0 : r; /* a zombie */
	snprintf(name, sizeof(name), "fdinfo-%u.img", table);
	r = image_edit(images, name, IMAGE_MAGIC_FDINFO, &image__fd__descriptor, fn, all);
	return r == -ENOENT ? 0 : r; /* a process without descriptors */
}

static int note_init(ProtobufCMessage *entry, void *arg)
{
	const Image__Fd *fd = (Image__Fd *)entry;
	struct redirection *all = arg;

	if (fd->number < INIT_FDS) {
		all->of_init[fd->number].id = fd->id;
		all->of_init[fd->number].type = fd->type;
	}
	return 0;
}

/* A program that has opened /dev/stdout has the file under another ID. */
static int redirect(ProtobufCMessage *entry, void *arg)
{
	Image__Fd *fd = (Image__Fd *)entry;
	const struct redirection *all = arg;
	const bool is_writer = open_files_is_writer(all->process, fd->number, all->file);
	int to = INIT_PIPE;

	/* mosix-init lets go, so that the reader notices when the job closes its output. */
	if (all->process->pid == 1 && (fd->number == INIT_PIPE || fd->number == INIT_FILE))
		to = INIT_INPUT;
	else if (!is_writer && fd->id != all->of_init[INIT_FILE].id)
		return 0;
	open_files_forget(all->process, fd->number);
	fd->id = all->of_init[to].id;
	fd->type = all->of_init[to].type;
	return 1;
}

int saved_output_redirect(int images, Worker__Extra *extra)
{
	struct redirection all = {.file = open_files_find(extra, 1, INIT_FILE)};
	int r = edit_table(images, 1, note_init, &all);

	if (all.of_init[INIT_PIPE].type != IMAGE_FILE_PIPE ||
	    all.of_init[INIT_FILE].type != IMAGE_FILE_REGULAR)
		return r;
	for (size_t i = 0; r == 0 && i < extra->n_files; i++) {
		all.process = extra->files[i];
		r = edit_table(images, all.process->pid, redirect, &all);
	}
	return r;
}
