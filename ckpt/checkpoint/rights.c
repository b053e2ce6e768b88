/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks files.img before a checkpoint is written. See rights.h. */
#include "ckpt/checkpoint/rights.h"

#include <errno.h>
#include <string.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/criu/leftover_files.h"
#include "ckpt/images.pb-c.h"
#include "common/cleanup.h"
#include "common/net/message.h"

#define CANNOT_HOLD "A checkpoint cannot hold "

/*
 * True if the file depends on a temporary link that criu removes when the job continues. Links in
 * /dev/shm are no problem: they are saved with the images.
 */
static bool needs_criu_link(const char *name)
{
	return strstr(name, "/" LEFTOVER_LINK) &&
	       strncmp(name + strspn(name, "./"), "dev/shm/", strlen("dev/shm/")) != 0;
}

static int check_file_entry(const uint8_t *entry, size_t len, struct err *e)
{
	_cleanup_(msg_freep) Image__File *f = msg_unpack(&image__file__descriptor, entry, len);

	/* Only entries with thousands of watches are too large to unpack. */
	if (!f || f->type == IMAGE_FILE_INOTIFY || f->type == IMAGE_FILE_FANOTIFY)
		return err_set(e, -ENOTSUP, CANNOT_HOLD "the job's watches on files (inotify).");
	if (f->type == IMAGE_FILE_FIFO)
		return err_set(e, -ENOTSUP, CANNOT_HOLD "the named pipe that the job has open.");
	if (f->usk && !f->usk->deleted && f->usk->name.len && f->usk->name.data[0])
		return err_set(e, -ENOTSUP, CANNOT_HOLD "the job's socket %.*s.",
			       (int)f->usk->name.len, (const char *)f->usk->name.data);
	if (f->reg && f->reg->name && needs_criu_link(f->reg->name))
		return err_set(e, -ENOTSUP,
			       CANNOT_HOLD "an open file that was deleted but has another name.");
	return 0;
}

int rights_check_images(int images, struct err *e)
{
	_cleanup_free_ uint8_t *img = NULL;
	size_t pos = IMAGE_HEADER, len, size;
	const uint8_t *entry;
	int r = images_read(images, "files.img", IMAGE_FIX_MAX, &img, &len);

	while (r >= 0 && (r = image_next(img, len, &pos, &entry, &size)) > 0) {
		if (check_file_entry(entry, size, e) < 0)
			return -ENOTSUP;
	}
	return r < 0 ? err_sys(e, r, "Cannot read the job's images") : 0;
}
