/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how criu's library passes pages to a child. Each case plays criu in a process of its own.
 */
#include <sys/mman.h>
#include <sys/wait.h>

#include "ckpt/preload/restore/inherited_areas.h"
#include "ckpt/preload/restore/inherited_plan.h"
#include "common/fd.h"
#include "test/unit/harness.h"

#define PAGE UINT64_C(4096)
#define START (7 * BLOCK_BYTES + 3 * PAGE)
#define BYTES (3 * BLOCK_BYTES)
#define OWNER 1
#define CHECK(condition) ((condition) ? (void)0 : _exit(1))

enum { SKIPPED = 77 };

static int sk[2];

static void order(enum pool_order what, uint64_t bytes, int fd)
{
	const struct pool_request q = {POOL_MAGIC, what, 0, bytes};

	if (fd < 0)
		CHECK(write(sk[0], &q, sizeof(q)) == sizeof(q));
	else
		CHECK(unix_send_fd(sk[0], &q, sizeof(q), fd, 0) == sizeof(q));
	CHECK(inherited_areas_serve(sk[1]));
}

static uint8_t byte_at(size_t i)
{
	return (uint8_t)(i / PAGE + i % 251);
}

static uint8_t *fill_pool(void)
{
	uint8_t *pool;

	CHECK(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) == 0);
	order(POOL_MAP_HUGE, BYTES + BLOCK_BYTES, -1);
	CHECK(read(sk[0], (void *)&pool, sizeof(pool)) == sizeof(pool));
	if (!pool)
		_exit(SKIPPED);
	pool += START % BLOCK_BYTES;
	for (size_t i = 0; i < BYTES; i++)
		pool[i] = byte_at(i);
	return pool;
}

/* The area is one page longer than its contents. */
static void build(const uint8_t *pool)
{
	const struct {
		struct inherited_head head;
		struct inherited_run run;
		struct inherited_area area;
		struct inherited_step step;
	} plan = {
		{1, 1, 1},
		{START, START + BYTES + PAGE, 0, 1, {OWNER}, 1, MAP_PRIVATE | MAP_ANONYMOUS, NULL},
		{START, START + BYTES + PAGE, 0, NULL},
		{START, START + BYTES, (uintptr_t)pool},
	};
	const int fd = memfd_create("plan", MFD_CLOEXEC);

	CHECK(fd_write_full(fd, &plan, sizeof(plan)) == 0);
	order(POOL_BUILD, sizeof(plan), fd);
}

static int status_of(pid_t pid)
{
	int status;

	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Returns true if the job's process @pid gets the area. */
static bool child_gets_area(pid_t pid)
{
	const int flags = MAP_PRIVATE | MAP_ANONYMOUS;
	uint8_t *room, *area;
	pid_t child;

	inherited_areas_before_fork(pid);
	child = fork();
	inherited_areas_after_fork(pid, child);
	if (child)
		return status_of(child) == 0;
	room = inherited_areas_map(NULL, 2 * BYTES, PROT_NONE, flags, 0, 0);
	area = inherited_areas_map(room, BYTES + PAGE, PROT_READ, flags, INHERITED_FD, 0);
	CHECK(area != MAP_FAILED && (uintptr_t)area % BLOCK_BYTES == START % BLOCK_BYTES);
	for (size_t i = 0; i < BYTES + PAGE; i++)
		CHECK(area[i] == (i < BYTES ? byte_at(i) : 0));
	_exit(0);
}

static void play_criu(void (*steps)(uint8_t *pool))
{
	const pid_t pid = fork();
	int status;

	if (pid == 0) {
		steps(fill_pool());
		_exit(0);
	}
	status = status_of(pid);
	if (status == SKIPPED)
		skip();
	assert_int_equal(status, 0);
}

static void pass_to_owner(uint8_t *pool)
{
	build(pool);
	CHECK(!child_gets_area(OWNER + 1));
	CHECK(child_gets_area(OWNER));
	CHECK(!child_gets_area(OWNER));
}

/* The kernel does not move a page that a fork has shared, until it is written. */
static void share_pages(uint8_t *pool)
{
	pid_t pid;

	CHECK(madvise(pool - START % BLOCK_BYTES, BYTES + BLOCK_BYTES, MADV_DOFORK) == 0);
	pid = fork();
	if (pid == 0)
		_exit(0);
	CHECK(status_of(pid) == 0);
	pool[BLOCK_BYTES] = byte_at(BLOCK_BYTES);
	build(pool);
	CHECK(child_gets_area(OWNER));
}

static void lose_pages(uint8_t *pool)
{
	CHECK(munmap(pool + BLOCK_BYTES, PAGE) == 0);
	build(pool);
	CHECK(!child_gets_area(OWNER));
}

static void only_owner_inherits(void **state)
{
	play_criu(pass_to_owner);
}

static void busy_pages_are_copied(void **state)
{
	play_criu(share_pages);
}

static void failed_plan_fails_the_mapping(void **state)
{
	play_criu(lose_pages);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_owner_inherits),
		cmocka_unit_test(busy_pages_are_copied),
		cmocka_unit_test(failed_plan_fails_the_mapping),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
