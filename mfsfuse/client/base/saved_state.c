/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Allocates the records of saved_state.h in a shared memory file. The file is sparse: it has room
 * for far more records than needed, and takes memory only for those that were used.
 */
#include "mfsfuse/client/base/saved_state.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/net/cluster_key.h"
#include "common/protocol.h"
#include "common/scope_lock.h"

#define MAGIC (0x305354415453464dull + ((uint64_t)MOSIX_PROTOCOL << 56))
#define HEAD_SIZE 4096u

static_assert(sizeof(struct state_head) <= HEAD_SIZE, "the tables follow the head");
static_assert(sizeof(struct file_rec) == 64, "an upgrade keeps these records");

static const struct {
	uint32_t size, count;
} kinds[STATE_KINDS] = {
	[STATE_INODES] = {sizeof(struct inode_rec), 16u << 20},
	[STATE_FILES] = {sizeof(struct file_rec), 1u << 20},
	[STATE_LOCKS] = {sizeof(struct held_lock), 1u << 20},
	[STATE_NAMES] = {sizeof(struct name_rec), STATE_NAMES_MAX},
	[STATE_DENIED] = {sizeof(struct denied_rec), 1u << 20},
	[STATE_WRITES] = {sizeof(struct write_rec), STATE_WRITES_MAX},
};

/* The layout of any record while it is free. */
struct free_rec {
	uint64_t id;
	struct free_rec *next;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the lists of free records */
static struct state_head *head;
static uint8_t *tables[STATE_KINDS];
static struct free_rec *freed[STATE_KINDS];

struct state_head *state_head(void)
{
	return head;
}

static size_t total_size(void)
{
	size_t size = HEAD_SIZE;

	for (int k = 0; k < STATE_KINDS; k++)
		size += (size_t)kinds[k].size * kinds[k].count;
	return size;
}

static int init_head(void)
{
	int r = key_random(head->session, sizeof(head->session));

	if (r < 0)
		return r;
	for (int k = 0; k < STATE_KINDS; k++)
		head->sizes[k] = kinds[k].size;
	head->magic = MAGIC;
	return 0;
}

static int check_head(void)
{
	if (head->magic != MAGIC || head->init_len > STATE_INIT_MAX ||
	    head->lock_wait_count > STATE_LOCK_WAITS_MAX)
		return -EINVAL;
	for (int k = 0; k < STATE_KINDS; k++)
		if (head->sizes[k] != kinds[k].size || head->used[k] > kinds[k].count)
			return -EINVAL;
	return 0;
}

static void collect_free(enum state_kind kind)
{
	for (uint64_t n = head->used[kind]; n-- > 0;) {
		struct free_rec *f = state_at(kind, n);

		if (!f->id) {
			f->next = freed[kind];
			freed[kind] = f;
		}
	}
}

/* Grows a new file. */
static int resize(int fd, size_t size)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -errno;
	if (st.st_size == (off_t)size)
		return 0;
	if (st.st_size != 0)
		return -EINVAL;
	return ftruncate(fd, (off_t)size) < 0 ? -errno : 0;
}

int state_open(int fd)
{
	const size_t size = total_size();
	uint8_t *at;
	int r = resize(fd, size);

	if (r < 0)
		return r;
	at = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, fd, 0);
	if (at == MAP_FAILED)
		return -errno;
	madvise(at, size, MADV_DONTDUMP);
	head = (struct state_head *)(void *)at;
	at += HEAD_SIZE;
	for (int k = 0; k < STATE_KINDS; k++) {
		tables[k] = at;
		at += (size_t)kinds[k].size * kinds[k].count;
	}
	r = head->magic ? check_head() : init_head();
	for (int k = 0; k < STATE_KINDS && r == 0; k++)
		collect_free((enum state_kind)k);
	return r;
}

void *state_at(enum state_kind kind, uint64_t number)
{
	if (number >= head->used[kind])
		return NULL;
	return tables[kind] + number * kinds[kind].size;
}

uint64_t state_number(enum state_kind kind, const void *rec)
{
	return (uint64_t)((const uint8_t *)rec - tables[kind]) / kinds[kind].size;
}

void *state_take(enum state_kind kind)
{
	struct free_rec *f;

	pthread_mutex_lock(&lock);
	f = freed[kind];
	if (f)
		freed[kind] = f->next;
	else if (head->used[kind] < kinds[kind].count)
		f = state_at(kind, head->used[kind]++);
	pthread_mutex_unlock(&lock);
	if (f)
		memset(f, 0,
		       kind == STATE_WRITES ? offsetof(struct write_rec, frame) : kinds[kind].size);
	return f;
}

void state_put(enum state_kind kind, void *rec)
{
	struct free_rec *f = rec;

	if (!f)
		return;
	LOCK_SCOPE(&lock);
	f->id = 0;
	f->next = freed[kind];
	freed[kind] = f;
}

int state_each(enum state_kind kind, int (*fn)(void *rec))
{
	int last_error = 0;

	for (uint64_t n = 0; n < head->used[kind]; n++) {
		struct free_rec *f = state_at(kind, n);
		const int r = f->id ? fn(f) : 0;

		if (r < 0)
			last_error = r;
	}
	return last_error;
}
