/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits the descriptor tables in a checkpoint's images; see saved_output.h. */
#include "ckpt/files/saved_output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/files/open_files.h"
#include "ckpt/images.pb-c.h"
#include "common/system/proc.h"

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

static bool had_file(const struct redirection *all)
{
	return all->of_init[INIT_PIPE].type == IMAGE_FILE_PIPE &&
	       all->of_init[INIT_FILE].type == IMAGE_FILE_REGULAR;
}

int saved_output_redirect(int images, Worker__Extra *extra)
{
	struct redirection all = {.file = open_files_find(extra, 1, INIT_FILE)};
	int r = edit_table(images, 1, note_init, &all);

	if (!had_file(&all))
		return r;
	for (size_t i = 0; r == 0 && i < extra->n_files; i++) {
		all.process = extra->files[i];
		r = edit_table(images, all.process->pid, redirect, &all);
	}
	return r;
}

struct file_size {
	uint32_t id;
	uint64_t bytes;
};

static int note_size(ProtobufCMessage *entry, void *arg)
{
	const Image__File *file = (Image__File *)entry;
	struct file_size *size = arg;

	if (file->id == size->id && file->reg)
		size->bytes = file->reg->size;
	return 0;
}

int saved_output_size(int images, bool needs_file, uint64_t *ret, struct err *e)
{
	struct redirection all = {0};
	int r = edit_table(images, 1, note_init, &all);
	struct file_size size = {.id = all.of_init[INIT_FILE].id};

	if (r == 0 && !had_file(&all) && needs_file)
		return err_set(e, -EINVAL,
			       "The saved job did not write a file on its standard output itself; "
			       "restore it without --same-output.");
	if (r == 0 && had_file(&all))
		r = image_edit(images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor,
			       note_size, &size);
	*ret = size.bytes;
	return r < 0 ? err_sys(e, r, "The job's images cannot be read") : 0;
}

int saved_output_check(pid_t init, uint64_t size, struct err *e)
{
	struct statx st;

	if (statx(AT_FDCWD, proc_path(init, "fd/2").s, AT_STATX_DONT_SYNC, STATX_SIZE, &st) < 0)
		return err_sys(e, -errno, "Cannot look at the job's output file");
	if (st.stx_size < size)
		return err_set(e, -ESTALE,
			       "The job's output file has become shorter since the checkpoint; "
			       "restore the job without --same-output.");
	return 0;
}
