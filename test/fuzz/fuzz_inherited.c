/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the plan for the mappings that processes inherit from criu. The input holds the images,
 * each after a byte with its length, and then a process and a first page for each MiB that has
 * arrived. This process stands in for criu. No area and no step may reach beyond its run.
 */
#include "test/fuzz/fuzz.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/inherited_restore.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/pack.h"

#define PART_BYTES (1u << 20)
#define PARTS_MAX 8
#define ROOM_BYTES (2 * PARTS_MAX * BLOCK_BYTES) /* for the blocks of one kind */

static const char *const names[] = {"pagemap-2.img", "pagemap-3.img", "pstree.img", "mm-2.img",
				    "mm-3.img"};

static void add_pages(struct page_store *store, const uint8_t *numbers)
{
	static uint8_t body[XFER_PAGES_HEAD + PART_BYTES];
	const uint64_t address = (uint64_t)numbers[1] * 16 * PAGE_SIZE;

	le_put(body, address, 8);
	le_put(body + 8, numbers[0], 8);
	(void)page_store_put(store, body, sizeof(body));
	le_put(body, numbers[0], 8);
	le_put(body + 8, address, 8);
	le_put(body + 16, address + PART_BYTES, 8);
	(void)page_store_map(store, body, 24);
}

static void check_plan(const struct inherited_head *head, size_t len)
{
	const struct inherited_run *runs = (const void *)(head + 1);
	const struct inherited_area *areas = (const void *)(runs + head->run_count);
	const struct inherited_step *steps = (const void *)(areas + head->area_count);

	fuzz_check((const char *)(steps + head->step_count) == (const char *)head + len);
	for (const struct inherited_area *a = areas; a < areas + head->area_count; a++)
		fuzz_check(a->run < head->run_count && runs[a->run].start <= a->start &&
			   a->start < a->end && a->end <= runs[a->run].end);
	for (const struct inherited_run *run = runs; run < runs + head->run_count; run++) {
		const struct inherited_step *first = steps + run->first_step;

		fuzz_check(run->first_step + run->step_count <= head->step_count);
		for (const struct inherited_step *s = first; s < first + run->step_count; s++)
			fuzz_check(run->start <= s->start && s->start < s->end &&
				   s->end <= run->end);
	}
}

static void check_requests(int sk)
{
	struct pool_request q;
	int fd;

	while (unix_receive_fd(sk, &q, sizeof(q), &fd, MSG_DONTWAIT) == sizeof(q)) {
		void *plan;

		if (fd < 0)
			continue;
		plan = mmap(NULL, q.bytes, PROT_READ, MAP_PRIVATE, fd, 0);
		fuzz_check(plan && plan != MAP_FAILED);
		check_plan(plan, q.bytes);
		munmap(plan, q.bytes);
		close(fd);
	}
}

static void make_plan(int dir, struct unpacker *u, const int sk[2])
{
	static uint8_t rooms[2][ROOM_BYTES];
	const uint64_t answers[] = {(uintptr_t)rooms[0], (uintptr_t)rooms[1]};
	struct page_store *store;
	struct page_pool *pool;

	for (size_t i = 0; i < ARRAY_SIZE(answers); i++)
		fuzz_check(fd_write_full(sk[1], &answers[i], sizeof(answers[i])) == 0);
	if (page_pool_new(&pool, sk[0], getpid(), 2 * BLOCK_BYTES) < 0)
		return;
	fuzz_check(page_store_new(&store, dir, UINT64_MAX) == 0);
	page_store_use_pool(store, pool);
	for (int i = 0; i < PARTS_MAX && u->len >= 2; i++)
		add_pages(store, unpack_raw(u, 2));
	if (inherited_restore_plan(dir, store, pool) == 0)
		check_requests(sk[1]);
	page_store_free(store);
	page_pool_free(pool);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker u = {.data = data, .len = size};
	char path[] = "/tmp/mosix-fuzz.XXXXXX";
	_cleanup_fd_ int dir = mkdtemp(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	int sk[2];

	fuzz_check(dir >= 0 && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(names) && u.len; i++) {
		const size_t wanted = unpack_u8(&u), len = MIN(wanted, u.len);

		fuzz_check(images_write(dir, names[i], unpack_raw(&u, len), len) == 0);
	}
	make_plan(dir, &u, sk);
	close(sk[0]);
	close(sk[1]);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		unlinkat(dir, names[i], 0);
	fuzz_check(rmdir(path) == 0);
	return 0;
}
