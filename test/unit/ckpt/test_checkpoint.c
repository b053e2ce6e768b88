/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests checkpoint files, and which files of a series are kept. */
#include <sys/param.h>
#include <sys/stat.h>

#include "ckpt/checkpoint/series.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "test/unit/harness.h"

#define JOB UINT64_C(0x100000007)

static const uint8_t key[KEY_SIZE], cluster[KEY_SIZE] = {1}, other[KEY_SIZE] = {2};
static const struct checkpoint_keys home_only = {key, NULL};

static void sign_order(Mosix__CheckpointRequest *order, struct checkpoint_keys keys)
{
	Mosix__CheckpointHead head = MOSIX__CHECKPOINT_HEAD__INIT;
	Mosix__NodeInfo node = MOSIX__NODE_INFO__INIT;
	Mosix__JobSpec spec = MOSIX__JOB_SPEC__INIT;
	Mosix__StdioKind stdio[3] = {0};
	uint8_t id[CHECKPOINT_ID_SIZE];

	arc4random_buf(id, sizeof(id));
	spec.has_job = head.has_id = true;
	spec.job = JOB;
	spec.stdio = stdio;
	spec.n_stdio = 3;
	head.id = (ProtobufCBinaryData){sizeof(id), id};
	head.spec = &spec;
	head.node = &node;
	head.command = (char *)"job";
	order->key = (ProtobufCBinaryData){KEY_SIZE, (uint8_t *)keys.home};
	order->cluster_key =
		(ProtobufCBinaryData){keys.cluster ? KEY_SIZE : 0, (uint8_t *)keys.cluster};
	assert_int_equal(checkpoint_head_sign(&head, keys, &order->head), 0);
}

/* Adds a checkpoint with @records records. Returns true if it has a base. */
static bool save(struct series *s, unsigned int records, uint32_t keep)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL,
							       base = CHECKPOINT_FILE_NULL;
	_cleanup_(msg_freep) Kept__List *list = kept_list_new();
	Mosix__CheckpointRequest order = MOSIX__CHECKPOINT_REQUEST__INIT;
	const struct series_name name = series_begin(s, JOB);
	const bool has_base = series_open_base(s, JOB, &base);
	uint8_t page[4096];

	memset(page, 'p', sizeof(page));
	sign_order(&order, s->keys);
	order.path = (char *)s->name;
	assert_int_equal(
		checkpoint_file_create(&f, s->dir, name.s, &order, has_base ? &base : NULL, NULL),
		0);
	while (records--)
		assert_int_equal(checkpoint_file_write(&f, RECORD_PAGES, page, sizeof(page), NULL),
				 0);
	/* A series removes only a member whose list names its number. */
	if (keep) {
		assert_int_equal(series_choose_numbers(s, keep, list, NULL), 0);
		assert_int_equal(checkpoint_file_write_list(&f, list, NULL), 0);
	}
	assert_int_equal(checkpoint_file_finish(&f, NULL), 0);
	assert_int_equal(series_publish(s, name.s, keep, NULL), 0);
	free(order.head.data);
	return has_base;
}

/* Returns the number of page records, or a negative value if the file or its base is unreadable. */
static int count_with(int dir, const char *name, struct checkpoint_keys keys)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL,
							       base = CHECKPOINT_FILE_NULL;
	int count = 0, r = checkpoint_file_open(&f, dir, name, keys, NULL);
	struct record record;

	if (r == 0 && *f.base_name)
		r = checkpoint_file_open_base(&base, dir, &f, keys, NULL);
	for (; r == 0 && f.offset < f.sums_offset; count++)
		r = checkpoint_file_read(&f, &record, NULL);
	return r < 0 ? r : count;
}

static int count_records(int dir, const char *name)
{
	return count_with(dir, name, home_only);
}

static struct series series_in(const char *dir)
{
	return (struct series){
		.dir = open(dir, O_RDONLY | O_CLOEXEC), .name = "saved", .keys = {key, cluster}};
}

static void change_each_byte(struct checkpoint_keys keys)
{
	char *dir = test_mkdir();
	_cleanup_(series_done) struct series s = series_in(dir);
	int fd;

	s.keys = keys;
	save(&s, 2, 0);
	assert_int_equal(count_records(s.dir, "saved"), 2);
	fd = openat(s.dir, "saved", O_RDWR | O_CLOEXEC);
	for (off_t at = lseek(fd, 0, SEEK_END); at-- > 0;) {
		uint8_t byte;

		assert_int_equal(pread(fd, &byte, 1, at), 1);
		assert_int_equal(pwrite(fd, &(uint8_t){byte ^ 1}, 1, at), 1);
		assert_true(count_records(s.dir, "saved") < 0);
		assert_int_equal(pwrite(fd, &byte, 1, at), 1);
	}
	close(fd);
	test_rmdir(dir);
}

static void any_changed_byte_is_detected(void **state)
{
	change_each_byte(home_only);
	change_each_byte((struct checkpoint_keys){key, cluster});
}

static void a_former_cluster_key_forges_nothing(void **state)
{
	const struct checkpoint_keys new_home = {other, cluster}, new_key = {key, other},
				     both_new = {other, other};
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;
	char *dir = test_mkdir();
	_cleanup_(series_done) struct series s = series_in(dir);
	struct record record;
	uint8_t page[4096];
	uint64_t first;

	save(&s, 2, 0);
	assert_int_equal(count_with(s.dir, "saved", new_key), 2);
	assert_int_equal(count_with(s.dir, "saved", both_new), -EBADMSG);

	/* Replace one record, without home's key. The head and the other records stay authentic. */
	assert_int_equal(checkpoint_file_open(&f, s.dir, "saved", new_home, NULL), 0);
	close(f.fd);
	f.fd = openat(s.dir, "saved", O_RDWR | O_CLOEXEC);
	first = (uint64_t)lseek(f.fd, (off_t)f.offset, SEEK_SET);
	memset(page, 'q', sizeof(page));
	assert_int_equal(checkpoint_file_write(&f, RECORD_PAGES, page, sizeof(page), NULL), 0);
	assert_int_equal(checkpoint_file_read_at(&f, first, &record, NULL), 0);
	assert_memory_equal(record.body, page, sizeof(page));
	assert_int_equal(count_with(s.dir, "saved", new_home), 2);
	assert_int_equal(count_with(s.dir, "saved", new_key), -EBADMSG);

	s.keys = new_home;
	save(&s, 2, 0);
	assert_int_equal(count_with(s.dir, "saved", new_key), -EBADMSG);
	test_rmdir(dir);
}

static void newest_checkpoints_stay_usable(void **state)
{
	static const unsigned int records[] = {40, 1, 2, 30, 40, 1, 1, 1, 1};
	char *dir = test_mkdir(), name[32];
	_cleanup_(series_done) struct series s = series_in(dir);

	for (int newest = 1; newest <= 9; newest++) {
		/* The fourth has more than half the size of its base, so the fifth is complete. */
		assert_int_equal(save(&s, records[newest - 1], 3), newest != 1 && newest != 5);
		for (int n = 1; n <= newest; n++) {
			const bool stays = n > newest - 3 || n == (newest < 7 ? 1 : 5);

			snprintf(name, sizeof(name), "saved.%d", n);
			assert_int_equal(count_records(s.dir, name),
					 stays ? (int)records[n - 1] : -ENOENT);
		}
	}
	test_rmdir(dir);
}

static void create_stranger(int dir, uint64_t number)
{
	char name[32];

	snprintf(name, sizeof(name), "saved.%lu", number);
	assert_int_equal(mknodat(dir, name, S_IFREG | 0600, 0), 0);
}

static int count_files(const char *dir)
{
	_cleanup_dir_ DIR *d = opendir(dir);
	const struct dirent *entry;
	int count = 0;

	while ((entry = readdir(d)))
		count += entry->d_name[0] != '.';
	return count;
}

static void other_files_do_not_stall_a_series(void **state)
{
	char *dir = test_mkdir();
	_cleanup_(series_done) struct series s = series_in(dir);

	create_stranger(s.dir, INT64_MAX - 1);
	for (uint64_t number = 2; number <= 152; number += number < 6 ? 2 : 1)
		create_stranger(s.dir, number);
	for (unsigned int i = 0; i < 8; i++) {
		assert_int_equal(save(&s, i ? 1 + i % 2 : 40, 3), i > 0);
		/* The strangers, the link, and the last three members with their base. */
		assert_int_equal(count_files(dir), 150 + 1 + (int)MIN(i + 1, 4));
	}
	test_rmdir(dir);
}

static void format_1_opens(void **state)
{
	assert_int_equal(
		count_records(AT_FDCWD, test_path(getenv("FUZZ_CORPUS"), "checkpoint/format-1")),
		2);
}

static void format_2_opens(void **state)
{
	const char *path = test_path(getenv("FUZZ_CORPUS"), "checkpoint/format-2");

	assert_int_equal(count_records(AT_FDCWD, path), 2);
	assert_int_equal(count_with(AT_FDCWD, path, (struct checkpoint_keys){other, cluster}), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_changed_byte_is_detected),
		cmocka_unit_test(a_former_cluster_key_forges_nothing),
		cmocka_unit_test(newest_checkpoints_stay_usable),
		cmocka_unit_test(other_files_do_not_stall_a_series),
		cmocka_unit_test(format_1_opens),
		cmocka_unit_test(format_2_opens),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
