/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the insertion of events into the queue of an inotify instance. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/files/inotify_queue.h"
#include "common/array.h"
#include "test/unit/harness.h"

struct world {
	char top[32];
	int fd;
	struct event_watch watches[3]; /* a directory, a file, another directory */
};

static void watch(struct world *w, int i, const char *name, uint32_t mask)
{
	char path[64];

	snprintf(path, sizeof(path), "%s/%s", w->top, name);
	w->watches[i].mask = mask;
	w->watches[i].wd = inotify_add_watch(w->fd, path, mask);
	w->watches[i].target_fd = open(path, O_PATH | O_CLOEXEC);
	assert_true(w->watches[i].wd > 0 && w->watches[i].target_fd >= 0);
}

static void make_world(struct world *w)
{
	char path[64];

	strcpy(w->top, "/tmp/test-events-XXXXXX");
	assert_non_null(mkdtemp(w->top));
	w->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	assert_true(w->fd >= 0);
	snprintf(path, sizeof(path), "%s/dir", w->top);
	assert_int_equal(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s/other", w->top);
	assert_int_equal(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s/file", w->top);
	close(open(path, O_WRONLY | O_CREAT, 0600));
	watch(w, 0, "dir", IN_ALL_EVENTS);
	watch(w, 1, "file", IN_MODIFY | IN_ATTRIB);
	watch(w, 2, "other", IN_CREATE | IN_MOVE);
}

static void end_world(struct world *w)
{
	char command[64];

	for (int i = 0; i < 3; i++)
		close(w->watches[i].target_fd);
	close(w->fd);
	snprintf(command, sizeof(command), "rm -r %s", w->top);
	assert_int_equal(system(command), 0);
}

static void put(struct world *w, const struct queued_event *events, size_t count)
{
	struct event_list l = {0};

	for (size_t i = 0; i < count; i++)
		assert_int_equal(event_list_add(&l, &events[i]), 0);
	assert_int_equal(event_queue_put(w->fd, w->top, w->watches, 3, &l), 0);
	event_list_done(&l);
}

/* Asserts that the queue holds exactly these events. */
static void expect(const struct world *w, const struct queued_event *events, size_t count)
{
	struct event_list l = {0};

	assert_int_equal(event_queue_take(w->fd, &l), 0);
	for (size_t i = 0; i < l.count && i < count; i++) {
		assert_int_equal(l.list[i].wd, events[i].wd);
		assert_int_equal(l.list[i].mask, events[i].mask);
		assert_string_equal(l.list[i].name, events[i].name);
		assert_int_equal(l.list[i].cookie != 0, events[i].cookie != 0);
		if (i && events[i].cookie && events[i].cookie == events[i - 1].cookie)
			assert_int_equal(l.list[i].cookie, l.list[i - 1].cookie);
	}
	assert_int_equal(l.count, count);
	event_list_done(&l);
}

static void test_every_kind(void **state)
{
	struct world w;

	make_world(&w);
	{
		const int dir = w.watches[0].wd, file = w.watches[1].wd, other = w.watches[2].wd;
		const struct queued_event events[] = {
			{dir, IN_CREATE, 0, "new"},
			{dir, IN_OPEN, 0, "new"},
			{dir, IN_MODIFY, 0, "new"},
			{dir, IN_CLOSE_WRITE, 0, "new"},
			{file, IN_MODIFY, 0, ""},
			{file, IN_ATTRIB, 0, ""},
			{dir, IN_ATTRIB, 0, "a name of some more bytes than sixteen"},
			{dir, IN_CREATE | IN_ISDIR, 0, "sub"},
			{dir, IN_ACCESS, 0, "new"},
			{dir, IN_CLOSE_NOWRITE, 0, "new"},
			{dir, IN_MOVED_FROM, 7, "new"},
			{dir, IN_MOVED_TO, 7, "newer"},
			{dir, IN_MOVED_FROM | IN_ISDIR, 8, "sub"},
			{other, IN_MOVED_TO | IN_ISDIR, 8, "sub"},
			{dir, IN_DELETE, 0, "newer"},
			{other, IN_MOVED_FROM, 9, "half"},
			{other, IN_CREATE, 0, "last"},
			{other, IN_MOVED_TO, 10, "half"},
			{dir, IN_DELETE | IN_ISDIR, 0, "gone"},
		};

		put(&w, events, ARRAY_SIZE(events));
		expect(&w, events, ARRAY_SIZE(events));
	}
	end_world(&w);
}

static void make_file(const struct world *w, const char *name)
{
	char path[64];

	snprintf(path, sizeof(path), "%s/%s", w->top, name);
	close(open(path, O_WRONLY | O_CREAT, 0600));
}

/* The watches stay as they were, and events that were already queued follow the inserted ones. */
static void test_instance_keeps_working(void **state)
{
	struct world w;

	make_world(&w);
	{
		const int other = w.watches[2].wd;
		const struct queued_event missed = {other, IN_CREATE, 0, "missed"};
		const struct queued_event all[] = {
			missed, {other, IN_CREATE, 0, "before"}, {other, IN_CREATE, 0, "after"}};

		make_file(&w, "other/before");
		put(&w, &missed, 1);
		make_file(&w, "other/after");
		expect(&w, all, 3);
		/* The next watch gets an unused number. */
		assert_true(inotify_add_watch(w.fd, w.top, IN_CREATE) > other);
	}
	end_world(&w);
}

#define FILES 2000

static void *make_files(void *world)
{
	char name[32];

	for (int i = 0; i < FILES; i++) {
		snprintf(name, sizeof(name), "other/%d", i);
		make_file(world, name);
	}
	return NULL;
}

/* Changes that others make to the directory meanwhile are neither lost nor reported twice. */
static void test_busy_directory(void **state)
{
	struct event_list l = {0};
	bool seen[FILES] = {false};
	pthread_t thread;
	struct world w;

	make_world(&w);
	{
		const struct queued_event missed = {w.watches[2].wd, IN_CREATE, 0, "missed"};

		assert_int_equal(pthread_create(&thread, NULL, make_files, &w), 0);
		put(&w, &missed, 1);
		pthread_join(thread, NULL);
	}
	assert_int_equal(event_queue_take(w.fd, &l), 0);
	assert_int_equal(l.count, FILES + 1);
	for (size_t i = 0; i < l.count; i++) {
		int n = atoi(l.list[i].name);

		assert_int_equal(l.list[i].mask, IN_CREATE);
		if (strcmp(l.list[i].name, "missed") == 0)
			continue;
		assert_true(n < FILES && !seen[n]);
		seen[n] = true;
	}
	event_list_done(&l);
	end_world(&w);
}

/* Events that cannot be generated are refused. */
static void test_impossible_events(void **state)
{
	struct event_list l = {0};
	struct world w;

	make_world(&w);
	assert_int_equal(
		event_list_add(&l, &(struct queued_event){w.watches[0].wd, IN_DELETE_SELF, 0, ""}),
		0);
	assert_int_equal(event_queue_put(w.fd, w.top, w.watches, 3, &l), -ENOTSUP);
	event_list_done(&l);
	end_world(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_kind),
		cmocka_unit_test(test_instance_keeps_working),
		cmocka_unit_test(test_busy_directory),
		cmocka_unit_test(test_impossible_events),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
