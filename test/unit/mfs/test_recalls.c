/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests whom mosix-mfsd recalls after a change, and what the acknowledgement or its absence does.
 * Two sessions without connections hold a made-up directory and file, so recalls stay in their
 * lists. There is only one thread, which takes no lock.
 */
#include "common/clock.h"
#include "common/log.h"
#include "mfsfuse/server/delegation/object.h"
#include "test/unit/harness.h"

static const struct mfs_fh dir_fh = {.kind = MFS_FH_HANDLE, .len = 1, .data = {1}};
static const struct mfs_fh file_fh = {.kind = MFS_FH_HANDLE, .len = 1, .data = {2}};
static const struct object_key dir_key = {.fsid = 1}, file_key = {.fsid = 2};
static struct session *one, *two;

static void start_delegating(struct session *s)
{
	struct reply rp = {0};

	assert_int_equal(op_delegate(&(struct request){.s = s}, &rp), 0);
	assert_int_equal(rp.h.c, deleg.age);
}

static int start_server(void **state)
{
	bool resumed;

	log_level = LOG_ERR;
	deleg.is_available = true;
	assert_int_equal(session_get((uint8_t[MFS_SESSION_SIZE]){1}, &one, &resumed), 0);
	assert_int_equal(session_get((uint8_t[MFS_SESSION_SIZE]){2}, &two, &resumed), 0);
	return 0;
}

static int set_up(void **state)
{
	start_delegating(one);
	start_delegating(two);
	return 0;
}

/* Nothing may outlast the sessions. */
static int tear_down(void **state)
{
	deleg_end(one);
	deleg_end(two);
	assert_null(deleg.objects);
	assert_null(deleg.recalls);
	assert_null(deleg.expiring);
	return 0;
}

static struct hold *hold_name(struct session *s, const char *name)
{
	struct hold *h = hold_new(s, &dir_fh, &dir_key, 0, true);

	assert_non_null(h);
	nameset_add(&h->names, name);
	return h;
}

/* Gives @s the file's attributes, and its contents if @contents. */
static struct hold *hold_file(struct session *s, bool contents)
{
	struct hold *h = hold_new(s, &file_fh, &file_key, 0, false);

	assert_non_null(h);
	h->contents = contents;
	hold_renew(h);
	return h;
}

static void acknowledge(struct session *s, uint64_t number)
{
	assert_int_equal(op_recalled(&(struct request){.s = s, .h.a = number}, NULL), 0);
}

static void test_change_of_name_recalls_only_its_holders(void **state)
{
	struct mutation m = {.s = one, .node = &dir_fh};
	struct hold *h = hold_name(two, "a");

	hold_name(one, "a");
	object_name_changed(h->o, "b", &m);
	assert_null(deleg.recalls);
	object_name_changed(h->o, "a", &m);
	assert_null(one->recalls); /* its kernel has made the change */
	assert_int_equal(m.pending_recalls, 1);
	acknowledge(two, two->recalls->number);
	assert_int_equal(m.pending_recalls, 0);
	assert_ptr_equal(hold_find(two, &dir_fh), h);
	assert_int_equal(h->state, HOLD_LIVE);
	assert_false(nameset_has(&h->names, "a"));
}

static void test_any_new_name_recalls_the_directory_attributes(void **state)
{
	struct mutation m = {.s = one};
	struct hold *h = hold_name(two, "a");

	h->attr = true;
	object_name_changed(h->o, "b", &m);
	object_name_changed(h->o, "c", &m);
	assert_int_equal(m.pending_recalls, 1);
	assert_true(nameset_has(&h->names, "a"));
	acknowledge(two, two->recalls->number);
}

/* A local process waits for no recall, so its next change must find nothing to recall. */
static void test_local_change_of_granted_name_ends_all_holds(void **state)
{
	struct object *o = hold_name(one, "a")->o;

	hold_name(two, "b");
	object_name_changed(o, "c", NULL);
	assert_null(deleg.recalls);
	assert_true(object_has_recent(o, "c"));
	object_name_changed(o, "a", NULL);
	assert_int_not_equal(o->no_grants_until, 0);
	acknowledge(one, one->recalls->number);
	acknowledge(two, two->recalls->number);
	assert_null(object_find(&dir_key));
}

static void test_only_the_recalled_session_can_acknowledge(void **state)
{
	struct hold *h = hold_file(one, true);

	object_recall(h->o, NULL);
	acknowledge(two, one->recalls->number);
	acknowledge(one, one->recalls->number + 1);
	assert_int_equal(h->state, HOLD_RECALLING);
	acknowledge(one, one->recalls->number);
	assert_null(hold_find(one, &file_fh));
}

static void test_change_waits_for_its_own_client_only_for_contents(void **state)
{
	struct mutation m = {.s = one};

	object_recall(hold_file(one, false)->o, &m);
	assert_int_equal(m.pending_recalls, 0);
	acknowledge(one, one->recalls->number);
	object_recall(hold_file(one, true)->o, &m);
	assert_int_equal(m.pending_recalls, 1);
	acknowledge(one, one->recalls->number);
}

static void test_second_change_waits_for_its_own_recall(void **state)
{
	struct mutation first = {.s = one}, second = {.s = one};
	struct object *o = hold_file(two, true)->o;

	object_recall(o, &first);
	object_recall(o, &second);
	acknowledge(two, two->recalls->number);
	assert_null(hold_find(two, &file_fh));
	assert_int_equal(first.pending_recalls, 0);
	assert_int_equal(second.pending_recalls, 1);
	acknowledge(two, two->recalls->number);
	assert_int_equal(second.pending_recalls, 0);
}

/* The client may have the file open, so the server keeps that hold until the client is back. */
static void test_late_client_is_fenced_off(void **state)
{
	struct mutation m = {.s = one};
	struct hold *h = hold_file(two, true);
	uint64_t deadline;

	hold_name(one, "a");
	hold_name(two, "a");
	object_recall(h->o, &m);
	deadline = two->recalls->deadline;
	assert_int_equal(recalls_expire(deadline - 1), 1);
	assert_true(two->delegating);
	assert_int_equal(recalls_expire(deadline), -1);
	assert_false(two->delegating);
	assert_int_equal(m.pending_recalls, 0);
	assert_null(hold_find(two, &dir_fh));
	assert_non_null(hold_find(one, &dir_fh));
	assert_int_equal(h->state, HOLD_FENCED);
	object_recall(h->o, &m);
	assert_null(deleg.recalls);
	start_delegating(two);
	assert_null(hold_find(two, &file_fh));
}

static void test_barrier_waits_only_for_earlier_recalls(void **state)
{
	uint64_t mark;

	assert_int_equal(deleg_barrier_begin(), 0);
	object_recall(hold_file(one, true)->o, NULL);
	mark = deleg_barrier_begin();
	object_recall(hold_name(two, "a")->o, NULL);
	assert_false(deleg_barrier_is_done(mark));
	acknowledge(one, one->recalls->number);
	assert_true(deleg_barrier_is_done(mark));
}

static void test_attributes_expire_without_a_recall(void **state)
{
	const uint64_t begin = (uint64_t)clock_ms();

	hold_file(one, false);
	hold_file(two, true);
	/* The client's grant must end first. */
	holds_expire(begin + MFS_STAT_SECONDS * UINT64_C(1000));
	assert_non_null(hold_find(one, &file_fh));
	holds_expire(UINT64_MAX);
	assert_null(hold_find(one, &file_fh));
	assert_non_null(hold_find(two, &file_fh));
	assert_null(deleg.recalls);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(test_change_of_name_recalls_only_its_holders),
		TEST(test_any_new_name_recalls_the_directory_attributes),
		TEST(test_local_change_of_granted_name_ends_all_holds),
		TEST(test_only_the_recalled_session_can_acknowledge),
		TEST(test_change_waits_for_its_own_client_only_for_contents),
		TEST(test_second_change_waits_for_its_own_recall),
		TEST(test_late_client_is_fenced_off),
		TEST(test_barrier_waits_only_for_earlier_recalls),
		TEST(test_attributes_expire_without_a_recall),
	};

	return cmocka_run_group_tests(tests, start_server, NULL);
}
