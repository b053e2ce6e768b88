/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps one file of plain records for each node; see disk_marks.h. */
#include "common/mfs/disk_marks.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"

#define TOP CONF_RUN "/disk-marks"
#define NODES (UINT16_MAX + 1)
#define PREPARED_LISTS_MAX 256 /* a map may name far more nodes than anybody uses */
#define PREPARED_KEYS 512
#define MARKS_PER_DISK 4 /* Lustre and overlayfs use some of the upper bits, but only a few */

static const uint32_t blocks[] = {1 << 13, 1 << 14, 1 << 18, 1 << 19, 1 << 20, 1 << 21, 1 << 22};

/* An entry holds the published marks of one node. */
struct known {
	_Atomic uint32_t device_of_mark[UINT16_MAX + 1];
	_Atomic uint32_t device_of_block[ARRAY_SIZE(blocks)];
	struct disk_mark list[DISK_MARKS_MAX]; /* this and the next are protected by the lock */
	size_t count;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* no other is taken while it is held */
static struct known *_Atomic known_of[NODES];

static int open_list(uint32_t node, int flags)
{
	char path[sizeof(TOP) + 12];

	if (flags & O_CREAT)
		(void)mkdir(TOP, 0700);
	snprintf(path, sizeof(path), TOP "/%u", node);
	return open(path, flags | O_CLOEXEC, 0600);
}

void disk_marks_prepare(uint32_t node)
{
	static atomic_uint count;
	_cleanup_fd_ int fd = -1;

	if (count++ >= PREPARED_LISTS_MAX)
		return;
	fd = open_list(node, O_WRONLY | O_CREAT);
	if (fd >= 0)
		(void)fallocate(fd, FALLOC_FL_KEEP_SIZE, 0,
				PREPARED_KEYS * sizeof(struct disk_mark));
}

size_t disk_marks_read(uint32_t node, struct disk_mark ret[DISK_MARKS_MAX])
{
	_cleanup_fd_ int fd = open_list(node, O_RDONLY);
	const ssize_t len = fd < 0 ? 0 : read(fd, ret, DISK_MARKS_MAX * sizeof(*ret));

	return len < 0 ? 0 : (size_t)len / sizeof(*ret);
}

/* A process takes its keys along, so this must not depend on the order in which disks appear. */
static size_t block_of(uint32_t device)
{
	return device % ARRAY_SIZE(blocks);
}

static void note_known(struct known *k, struct disk_mark disk)
{
	if (disk.key & KEY_OF_BLOCK)
		k->device_of_block[block_of(disk.device)] = disk.device;
	else
		k->device_of_mark[(uint16_t)disk.key] = disk.device;
}

/* An earlier mosix-mfs may have left a list. */
static struct known *load_known(uint32_t node)
{
	struct known *k = calloc(1, sizeof(*k));

	if (!k)
		return NULL;
	k->count = disk_marks_read(node, k->list);
	for (size_t i = 0; i < k->count; i++)
		note_known(k, k->list[i]);
	return k;
}

static void append(uint32_t node, struct known *k, struct disk_mark disk)
{
	_cleanup_fd_ int fd = -1;

	if (k->count >= TEST_NUMBER("mfs/disk-keys", DISK_MARKS_MAX))
		return;
	fd = open_list(node, O_WRONLY | O_CREAT | O_APPEND);
	if (fd < 0 || write(fd, &disk, sizeof(disk)) != sizeof(disk))
		return;
	k->list[k->count++] = disk;
	note_known(k, disk);
}

static size_t count_keys(const struct known *k, uint32_t device)
{
	size_t count = 0;

	for (size_t i = 0; i < k->count; i++)
		count += k->list[i].device == device;
	return count;
}

static uint32_t find_block(const struct known *k, uint32_t device, uint16_t mark)
{
	if (k && k->device_of_mark[mark] == device)
		return BLOCK_USUAL;
	if (k && k->device_of_block[block_of(device)] == device)
		return blocks[block_of(device)];
	return BLOCK_UNKNOWN;
}

static void publish_key(uint32_t node, uint32_t device, uint16_t mark)
{
	_cleanup_free_ struct known *loaded = known_of[node] ? NULL : load_known(node);
	struct known *k;

	LOCK_SCOPE(&lock);
	if (!known_of[node])
		known_of[node] = steal_ptr(loaded);
	k = known_of[node];
	if (!k || find_block(k, device, mark) != BLOCK_UNKNOWN)
		return;
	if (mark && !k->device_of_mark[mark] && count_keys(k, device) < MARKS_PER_DISK)
		append(node, k, (struct disk_mark){device, mark});
	else if (!k->device_of_block[block_of(device)])
		append(node, k,
		       (struct disk_mark){device, KEY_OF_BLOCK | blocks[block_of(device)]});
}

uint32_t disk_marks_publish(uint32_t node, uint32_t device, uint16_t mark)
{
	if (node >= NODES || !device)
		return BLOCK_UNKNOWN;
	if (find_block(known_of[node], device, mark) == BLOCK_UNKNOWN)
		publish_key(node, device, mark);
	return find_block(known_of[node], device, mark);
}
