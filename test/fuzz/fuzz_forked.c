/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the plan for pages that are shared since a fork. The input holds the images, each after a
 * byte with its length, and then a stash, a process and an address for each page. No step of the
 * plan may reach beyond its mapping.
 */
#include "test/fuzz/fuzz.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/saved_vdso.h"
#include "ckpt/memory/locked_areas.h"
#include "ckpt/preload/restore/forked_plan.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/forked_restore.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/pack.h"

static const char *const names[] = {"pagemap-2.img", "pagemap-3.img", "pagemap-4.img", "pstree.img",
				    "mm-2.img",      "mm-3.img",      "mm-4.img"};

static void add_page(struct page_store *store, const uint8_t *numbers)
{
	const uint64_t stash = (uint64_t)numbers[0] << 32,
		       address = (uint64_t)numbers[2] * PAGE_SIZE;
	uint8_t body[XFER_PAGES_HEAD + PAGE_SIZE] = {0};

	le_put(body, address, 8);
	le_put(body + 8, stash ? stash : numbers[1], 8);
	(void)page_store_put(store, body, sizeof(body));
	le_put(body, stash | numbers[1], 8);
	le_put(body + 8, address, 8);
	le_put(body + 16, address + PAGE_SIZE, 8);
	(void)page_store_map(store, body, 24);
}

static void check_plan(int dir)
{
	_cleanup_fd_ int fd = openat(dir, FORKED_PLAN, O_RDONLY | O_CLOEXEC);
	struct forked_area area;
	struct forked_step step;

	while (fd >= 0 && read(fd, &area, sizeof(area)) == sizeof(area)) {
		fuzz_check(area.inherited_bytes <= area.end - area.start);
		for (uint64_t i = 0; i < area.step_count; i++) {
			fuzz_check(read(fd, &step, sizeof(step)) == sizeof(step));
			fuzz_check(area.start <= step.start && step.start < step.end &&
				   step.end <= area.end);
		}
	}
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk)
{
	return remove(path);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker u = {.data = data, .len = size};
	char path[] = "/tmp/mosix-fuzz.XXXXXX";
	_cleanup_fd_ int dir = mkdtemp(path) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	_cleanup_(locked_areas_done) struct locked_areas locked = {0};
	struct page_store *store;

	fuzz_check(dir >= 0 && page_store_new(&store, dir, UINT64_MAX) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(names) && u.len; i++) {
		const size_t wanted = unpack_u8(&u), len = MIN(wanted, u.len);

		fuzz_check(images_write(dir, names[i], unpack_raw(&u, len), len) == 0);
	}
	while (u.len >= 3)
		add_page(store, unpack_raw(&u, 3));
	if (forked_restore_plan(dir, store) == 0)
		check_plan(dir);
	(void)locked_areas_find(dir, &locked);
	(void)saved_vdso_check(dir, &(struct err){0});
	page_store_free(store);
	fuzz_check(nftw(path, remove_entry, 2, FTW_DEPTH | FTW_PHYS) == 0);
	return 0;
}
