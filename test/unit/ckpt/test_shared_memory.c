/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the source finds the changed pages of shared memory, and how the destination keeps
 * them. */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/userfaultfd.h>

#include "ckpt/memory/shared_view.h"
#include "ckpt/transfer/shared_store.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "test/unit/harness.h"

#define AT(page) ((uint64_t)(page) * PAGE_SIZE)
#define PAGES 5120 /* enough for several threads, and for two calls of mincore() */

static void write_byte(int fd, uint64_t offset)
{
	assert_int_equal(fd_pwrite_full(fd, "x", 1, offset), 0);
}

static void assert_ranges(const struct ranges *r, const struct range *expected, size_t count)
{
	assert_int_equal(r->count, count);
	assert_memory_equal(r->list, expected, count * sizeof(*expected));
}

static void finds_changes_and_survives_a_cut(void **state)
{
	_cleanup_(ranges_done) struct ranges pages = {0}, changed = {0};
	_cleanup_(shared_view_done) struct shared_view v = {0};
	_cleanup_fd_ int fd = memfd_create("test", MFD_CLOEXEC);
	uint8_t page[PAGE_SIZE] = "x";
	_cleanup_fd_ int uffd = (int)syscall(SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY);
	struct page_sums *sums;

	if (uffd < 0)
		skip();
	assert_int_equal(page_sums_new(&sums, 0), 0);
	for (int i = 0; i <= PAGES; i += i == 511 ? 513 : 1) {
		write_byte(fd, AT(i));
		assert_int_equal(page_sums_changed(sums, AT(i), page), 1);
	}
	assert_int_equal(shared_view_update(&v, fd), 0);
	assert_int_equal(shared_view_pages(&v, fd, &pages), 0);
	assert_ranges(&pages, (struct range[]){{0, AT(512)}, {AT(1024), AT(PAGES)}}, 2);

	write_byte(fd, AT(1024) + 1);
	write_byte(fd, AT(PAGES) - 1);
	assert_int_equal(shared_view_compare(&v, sums, &pages, true, &changed), 0);
	assert_ranges(&changed, (struct range[]){{AT(1024), AT(1025)}, {AT(PAGES - 1), AT(PAGES)}},
		      2);

	assert_int_equal(ftruncate(fd, AT(2000)), 0);
	changed.count = 0;
	assert_int_equal(shared_view_compare(&v, sums, &pages, true, &changed), 0);
	assert_ranges(&changed, (struct range[]){{AT(1024), AT(1025)}, {AT(2000), AT(PAGES)}}, 2);
	assert_true(shared_view_read(&v, AT(1999), page, PAGE_SIZE));
	assert_false(shared_view_read(&v, AT(2000), page, PAGE_SIZE));

	assert_int_equal(ftruncate(fd, AT(100 * PAGES)), 0); /* the mapping moves */
	assert_int_equal(shared_view_update(&v, fd), 0);
	assert_false(shared_view_read(&v, AT(2 * PAGES), page, PAGE_SIZE));
	write_byte(fd, AT(2 * PAGES));
	assert_true(shared_view_read(&v, AT(2 * PAGES), page, PAGE_SIZE));
	write_byte(fd, AT(2 * PAGES) + 1);
	assert_true(shared_view_read(&v, AT(2 * PAGES), page, PAGE_SIZE));
	assert_string_equal((char *)page, "xx");
	page_sums_free(sums);
}

static int announce(struct shared_store *s, uint32_t slot, struct shared_file f)
{
	uint8_t body[SHARED_FILE_HEAD + NAME_MAX];
	const size_t len = shared_file_pack(&f, body);

	return shared_store_announce(s, slot, body, len);
}

static void refuses_invalid_frames(void **state)
{
	const struct shared_file memfd = {.kind = SHARED_MEMFD}, none = {.kind = SHARED_NONE};
	struct shared_store *s;

	assert_int_equal(shared_store_new(&s, NULL, NULL, (struct namespace_owner){0}), 0);
	assert_int_equal(announce(s, SHARED_FILES_MAX, memfd), -EPROTO);
	assert_int_equal(announce(s, 0, none), -EPROTO);
	assert_int_equal(shared_store_admit(s, 0, 0, PAGE_SIZE), -EPROTO);
	assert_int_equal(announce(s, 0, memfd), 0);
	assert_int_equal(announce(s, 0, (struct shared_file){.kind = SHARED_DEV_SHM}), -EPROTO);
	assert_int_equal(shared_store_admit(s, 0, SHARED_FILE_BYTES_MAX, PAGE_SIZE), -EPROTO);

	assert_true(shared_store_admit(s, 0, 0, AT(512)) >= 0);
	assert_int_equal(shared_store_used(s), AT(512));
	assert_int_equal(shared_store_keep(s, 0, 0, AT(513)), 0);
	assert_int_equal(shared_store_keep(s, 0, 0, AT(1)), -EPROTO);
	assert_int_equal(shared_store_admit(s, 0, 0, PAGE_SIZE), -EPROTO);
	assert_int_equal(shared_store_finish(s), -EBADMSG); /* the last page has not arrived */

	assert_int_equal(announce(s, 0, none), 0);
	assert_int_equal(shared_store_used(s), 0);
	shared_store_free(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finds_changes_and_survives_a_cut),
		cmocka_unit_test(refuses_invalid_frames),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
