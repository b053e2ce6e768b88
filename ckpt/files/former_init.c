/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Points a checkpoint's images to the copy of a replaced mosix-init; see former_init.h. */
#include "ckpt/files/former_init.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define INIT_NAME MOSIX_LIBEXECDIR "/mosix-init"
#define COPY_PREFIX INIT_NAME "."
#define BUILD_ID_BYTES 20 /* the linker's default, SHA-1 */

bool is_former_init(const char *name)
{
	return strncmp(name, COPY_PREFIX, strlen(COPY_PREFIX)) == 0;
}

static int find_name(int dir, const char *name)
{
	struct stat st;

	return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

static int rename_init(ProtobufCMessage *entry, void *tree)
{
	Image__RegFile *file = ((Image__File *)entry)->reg;
	char id[2 * BUILD_ID_BYTES + 1];
	_cleanup_free_ char *copy = NULL;

	if (!file || !file->name || strcmp(file->name, INIT_NAME) != 0 ||
	    file->n_build_id * sizeof(*file->build_id) != BUILD_ID_BYTES)
		return 0;
	/* criu packs the bytes into words. */
	for (size_t i = 0; i < BUILD_ID_BYTES; i++)
		snprintf(id + 2 * i, 3, "%02x", ((const uint8_t *)file->build_id)[i]);
	if (asprintf(&copy, COPY_PREFIX "%s.%" PRIu64, id, file->size) < 0)
		return -ENOMEM;
	if (job_tree_at(tree, copy, find_name) < 0)
		return 0;
	free(file->name);
	file->name = steal_ptr(copy);
	return 1;
}

int former_init_use(int images, const struct job_tree *tree)
{
	return image_edit(images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor,
			  rename_init, (void *)(uintptr_t)tree);
}

int former_init_protect(pid_t init, uid_t user, const char *shm)
{
	const struct proc_path exe = proc_path(init, "exe");
	_cleanup_fd_ int fd = -1;
	struct stat st, top;

	if (stat(exe.s, &st) < 0)
		return -errno;
	if (!user || st.st_uid != user)
		return 0;
	/* Anywhere else, the user's other programs could reach the copy while it had a name. */
	if (!shm || stat(shm, &top) < 0 || st.st_dev != top.st_dev)
		return st.st_nlink ? 0 : -EPERM;
	fd = open(exe.s, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fchown(fd, 0, 0) < 0 || fchmod(fd, 0555) < 0)
		return -errno;
	/* The lease fails if a process has the file open for writing. */
	return st.st_nlink || (fcntl(fd, F_SETLEASE, F_RDLCK) < 0 && errno == EAGAIN) ? -EPERM : 0;
}
