/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mounts a FUSE device, and writes its replies; see fuse_device.h. */
#include "job/guest/fuse/fuse_device.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/uio.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

constexpr uint32_t PAGE_BYTES = 4096;

int fuse_device_mount(int device, const char *name)
{
	_cleanup_fd_ int fs = fsopen("fuse", FSOPEN_CLOEXEC);
	char number[16];
	const char *const options[][2] = {{"fd", number},    {"rootmode", "40000"},
					  {"user_id", "0"},  {"group_id", "0"},
					  {"subtype", name}, {"source", name}};
	int root;

	snprintf(number, sizeof(number), "%d", device);
	for (size_t i = 0; i < ARRAY_SIZE(options); i++)
		if (fs < 0 ||
		    fsconfig(fs, FSCONFIG_SET_STRING, options[i][0], options[i][1], 0) < 0)
			return -errno;
	if (fsconfig(fs, FSCONFIG_SET_FLAG, "allow_other", nullptr, 0) < 0 ||
	    fsconfig(fs, FSCONFIG_CMD_CREATE, nullptr, nullptr, 0) < 0)
		return -errno;
	root = fsmount(fs, FSMOUNT_CLOEXEC,
		       MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
	return root < 0 ? -errno : root;
}

bool fuse_device_reply(int device, uint64_t id, int error, const void *body, size_t len)
{
	struct fuse_out_header head = {(uint32_t)(sizeof(head) + len), error, id};
	const struct iovec parts[] = {{&head, sizeof(head)}, {(void *)body, len}};

	return writev(device, parts, ARRAY_SIZE(parts)) > 0;
}

void fuse_device_answer(int device, const struct fuse_in_header *h, uint32_t flags,
			uint32_t write_max)
{
	static const struct fuse_statfs_out disk = {
		.st = {.bsize = PAGE_BYTES, .namelen = NAME_MAX}};
	const struct fuse_init_out terms = {
		.major = FUSE_KERNEL_VERSION,
		.minor = FUSE_KERNEL_MINOR_VERSION,
		.flags = flags,
		.max_write = write_max,
		.max_pages = (uint16_t)(write_max / PAGE_BYTES),
	};

	switch (h->opcode) {
	case FUSE_FORGET:
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		break;
	case FUSE_INIT:
		(void)fuse_device_reply(device, h->unique, 0, &terms, sizeof(terms));
		break;
	case FUSE_STATFS:
		(void)fuse_device_reply(device, h->unique, 0, &disk, sizeof(disk));
		break;
	default:
		(void)fuse_device_reply(device, h->unique, -ENOSYS, nullptr, 0);
	}
}
