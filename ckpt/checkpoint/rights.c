/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks files.img before a checkpoint is written, and checks the user's access to each open file
 * after a restore. See rights.h.
 */
#include "ckpt/checkpoint/rights.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/engine/leftover_files.h"
#include "ckpt/images.pb-c.h"
#include "common/cleanup.h"
#include "common/fd.h"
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

static bool can_open(int root, const char *name, const struct statx *wanted, int access)
{
	_cleanup_fd_ int fd =
		open_resolved(root, name, O_PATH, RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 && st.st_ino == wanted->stx_ino &&
	       st.st_dev == makedev(wanted->stx_dev_major, wanted->stx_dev_minor) &&
	       syscall(SYS_faccessat2, fd, "", access, AT_EMPTY_PATH | AT_EACCESS) == 0;
}

bool rights_can_open(const struct file_user *user, pid_t init, const char *name,
		     const struct statx *st, int access)
{
	_cleanup_fd_ int root = -1;
	char path[32];
	bool allowed;

	snprintf(path, sizeof(path), "/proc/%d/root", (int)init);
	root = open(path, O_PATH | O_CLOEXEC);
	allowed = root >= 0 && file_user_become(user) == 0 && can_open(root, name, st, access);
	return file_user_become_root() == 0 && allowed;
}
