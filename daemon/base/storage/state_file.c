/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the list of files that one disk task writes; see state_file.h. */
#include "daemon/base/storage/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "daemon/base/storage/disk_task.h"
#include "job/scratch/folder.h"

struct order {
	struct state_file file;
	struct order *next;
	char text[];
};

static struct order *orders; /* the writer has the first */
static struct disk_task writer;

static int write_file(void *arg)
{
	const struct order *o = arg;
	const size_t len = strlen(o->text);
	_cleanup_free_ char *old = NULL;
	size_t old_len;

	if (file_read_at(AT_FDCWD, o->file.path, len, &old, &old_len) == 0 && old_len == len &&
	    !memcmp(old, o->text, len))
		return 0;
	(void)mkdir_p(CONF_STATE, 0700);
	scratch_reserve_release(len);
	return file_replace_at(AT_FDCWD, o->file.path, o->text, len, o->file.mode);
}

static void on_written(void *arg, int r)
{
	_cleanup_free_ struct order *o = arg;

	writer.arg = orders = o->next;
	if (orders)
		disk_task_start(&writer);
	o->file.done(o->file.arg, r);
}

void state_file_write(struct ev_loop *loop, struct state_file f)
{
	const size_t size = strlen(f.text) + 1;
	struct order *o = malloc(sizeof(*o) + size);

	if (!o) {
		f.done(f.arg, -ENOMEM);
		return;
	}
	o->file = f;
	memcpy(o->text, f.text, size);
	LL_APPEND(orders, o);
	if (orders != o)
		return;
	writer = (struct disk_task){.loop = loop, .work = write_file, .done = on_written, .arg = o};
	disk_task_start(&writer);
}

void state_files_flush(void)
{
	while (orders)
		on_written(orders, disk_task_wait(&writer));
}
