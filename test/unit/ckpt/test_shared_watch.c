/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that no change of anonymous shared memory escapes the watch. Two children map it. */
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <linux/futex.h>
#include <linux/userfaultfd.h>

#include "ckpt/memory/quick_smaps.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/memory/shared_watch.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "test/unit/harness.h"

#define AT(page) ((uint64_t)(page) * PAGE_SIZE)
#define PAGES 17000u
#define HUGE_PAGES 512u
#define COLLAPSE 25       /* MADV_COLLAPSE */
#define GUARD_INSTALL 102 /* MADV_GUARD_INSTALL */

typedef void action(void);

static uint8_t *area;
static bool is_restored;
static int contents = -1; /* of the area */
static pid_t pids[2];
static int sockets[2];
static int orders; /* a child's end of its socket */
static struct hidden_owner file;
static struct shared_watch *watch;

static void obey(int sk)
{
	int uffd = (int)syscall(SYS_userfaultfd, O_NONBLOCK | UFFD_USER_MODE_ONLY);
	action *fn;

	orders = sk;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (write(sk, &uffd, sizeof(uffd)) > 0 && read(sk, &fn, sizeof(fn)) > 0) {
		close(uffd);
		uffd = -1;
		fn();
	}
	_exit(0);
}

static void run_in(int child, action *fn)
{
	int answer;

	assert_int_equal(write(sockets[child], &fn, sizeof(fn)), sizeof(fn));
	assert_int_equal(read(sockets[child], &answer, sizeof(answer)), sizeof(answer));
}

/* The area is aligned for huge pages, and has room to grow. */
static void map_area(void)
{
	const size_t room = AT(PAGES + 2 * HUGE_PAGES);
	_cleanup_fd_ int fd = is_restored ? memfd_create("/dev/zero", 0) : -1;

	assert_true(!is_restored || ftruncate(fd, AT(PAGES)) == 0);
	area = mmap(NULL, room, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	assert_true(area != MAP_FAILED);
	area = mmap(area + -(uintptr_t)area % AT(HUGE_PAGES), AT(PAGES), PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_FIXED | (is_restored ? 0 : MAP_ANONYMOUS), fd, 0);
	assert_true(area != MAP_FAILED);
}

/* Only the first @watched children give their userfaultfd. */
static void start(int watched)
{
	_cleanup_(shared_areas_done) struct shared_areas areas = {0};

	map_area();
	memset(area, 1, AT(PAGES / 4));
	assert_int_equal(shared_watch_new(&watch), 0);
	for (int i = 0; i < 2; i++) {
		int pair[2];

		assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
		pids[i] = fork();
		assert_true(pids[i] >= 0);
		if (pids[i] == 0)
			obey(pair[1]);
		close(pair[1]);
		sockets[i] = pair[0];
	}
	munmap(area, AT(PAGES));
	for (int i = 0; i < watched; i++) {
		int number;

		assert_int_equal(read(sockets[i], &number, sizeof(number)), sizeof(number));
		shared_watch_add(watch, pids[i], tasks_copy_fd(pids[i], number));
	}
	if (!shared_watch_is_on(watch))
		skip(); /* not root, or an old kernel */
	assert_int_equal(shared_areas_find(&areas, pids, 2, 0), 0);
	assert_int_equal(areas.count, 1);
	file = areas.list[0].file;
	contents = shared_area_open(&areas.list[0]);
}

static int stop(void **state)
{
	for (int i = 0; watch && i < 2; i++) {
		kill(pids[i], SIGKILL);
		waitpid(pids[i], NULL, 0);
		close(sockets[i]);
	}
	watch = shared_watch_free(watch);
	contents = fd_close(contents);
	is_restored = false;
	return 0;
}

static uint64_t count_doubtful(void)
{
	_cleanup_(ranges_done) struct ranges unchanged = shared_watch_take_unchanged(watch, file);

	return PAGES - ranges_bytes(&unchanged) / PAGE_SIZE;
}

static uint64_t scan(void)
{
	shared_watch_scan(watch, pids, 2);
	return count_doubtful();
}

/* Returns the number of mappings that criu may skip. */
static size_t scan_last(void)
{
	struct hidden_list hidden = {0};

	shared_watch_scan_last(watch, &hidden);
	free(hidden.list);
	return hidden.count;
}

static void store(void)
{
	area[AT(7)]++;
}

static void store_in_many(void)
{
	for (int i = 0; i < 3000; i++)
		area[AT(2 * i)]++;
}

static void load(void)
{
	madvise(area, AT(PAGES / 2), MADV_POPULATE_READ);
}

static void store_by_kernel(void)
{
	syscall(SYS_getrandom, area + AT(9), 8, 0);
}

static void store_and_page_out(void)
{
	store();
	madvise(area, AT(16), MADV_PAGEOUT);
	load();
}

static void store_after_mprotect(void)
{
	mprotect(area, AT(PAGES), PROT_NONE);
	mprotect(area, AT(PAGES), PROT_READ | PROT_WRITE);
	store();
}

static void finds_the_writes_of_all_processes(void **state)
{
	action *const single[] = {store, store_by_kernel, store_and_page_out, store_after_mprotect};

	start(2);
	assert_int_equal(scan(), PAGES);
	run_in(0, load);
	assert_int_equal(scan(), 0);
	assert_int_equal(count_doubtful(), PAGES); /* a round without a pause */
	for (size_t i = 0; i < 2 * ARRAY_SIZE(single); i++) {
		run_in((int)i % 2, single[i / 2]);
		assert_int_equal(scan(), 1);
	}
	run_in(0, store);
	run_in(1, store_in_many);
	assert_int_equal(scan_last(), 2);
	assert_int_equal(count_doubtful(), 3001);
}

static void store_in_child(void)
{
	if (fork() == 0) {
		store();
		_exit(0);
	}
	wait(NULL);
}

static void store_in_second_mapping(void)
{
	++*(uint8_t *)mremap(area, 0, PAGE_SIZE, MREMAP_MAYMOVE);
}

static void store_at_other_offset(void)
{
	remap_file_pages(area, AT(PAGES), 0, 1, 0);
	store();
	remap_file_pages(area, AT(PAGES), 0, 0, 0);
}

static void store_and_drop(void)
{
	store();
	madvise(area, AT(16), MADV_DONTNEED);
}

static void store_and_unmap(void)
{
	store();
	munmap(area, AT(16));
}

static void punch(void)
{
	madvise(area, AT(16), MADV_REMOVE);
}

static void proves_nothing_when_it_could_miss_a_change(void **state)
{
	action *const escapes[] = {store_in_child, store_in_second_mapping, store_at_other_offset,
				   store_and_drop, store_and_unmap,         punch};

	for (size_t i = 0; i < ARRAY_SIZE(escapes); i++) {
		start(2);
		assert_int_equal(scan(), PAGES);
		assert_int_equal(scan(), 0);
		run_in(1, escapes[i]);
		(void)scan_last();
		assert_int_equal(count_doubtful(), PAGES);
		stop(state);
	}
}

static void store_by_direct_read(void)
{
	_cleanup_fd_ int fd = open("/proc/self/exe", O_RDONLY);

	fcntl(fd, F_SETFL, O_DIRECT); /* not every file system can */
	(void)!read(fd, area + AT(7), PAGE_SIZE);
}

static void store_by_vmsplice(void)
{
	int fds[2];

	if (pipe(fds) == 0 && write(fds[1], "x", 1) == 1)
		vmsplice(fds[0], &(struct iovec){area + AT(7), 1}, 1, 0);
}

static void store_by_futex(void)
{
	syscall(SYS_futex, area, FUTEX_WAKE_OP, 0, 0, area + AT(7),
		FUTEX_OP(FUTEX_OP_ADD, 1, 0, 0));
}

static void store_by_process_vm(void)
{
	process_vm_writev(getpid(), &(struct iovec){&(char){'x'}, 1}, 1,
			  &(struct iovec){area + AT(7), 1}, 1, 0);
}

static void store_by_proc_mem(void)
{
	_cleanup_fd_ int fd = open("/proc/self/mem", O_WRONLY);

	(void)!pwrite(fd, "x", 1, (off_t)(uintptr_t)(area + AT(7)));
}

static int store_and_exit(void *arg)
{
	store();
	return 0;
}

static void store_in_vfork_child(void)
{
	(void)child_wait(child_vfork(store_and_exit, NULL));
}

static void store_and_collapse(void)
{
	store();
	madvise(area, AT(HUGE_PAGES), COLLAPSE);
	madvise(area, AT(HUGE_PAGES), MADV_POPULATE_READ);
}

static void store_while_split(void)
{
	mprotect(area, AT(4), PROT_READ);
	store();
	mprotect(area, AT(4), PROT_READ | PROT_WRITE);
}

static void store_and_map_over(void)
{
	store();
	if (mmap(area, AT(PAGES), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_FIXED,
		 -1, 0) == MAP_FAILED)
		abort();
}

/* As for a ring buffer. No step raises an event, and the first mapping ends up as it was. */
static void store_in_mirror(void)
{
	uint8_t *mirror = area + AT(PAGES);

	munmap(area + AT(PAGES), PAGE_SIZE);
	(void)mremap(area, AT(PAGES), AT(PAGES + 1), 0);
	remap_file_pages(mirror, PAGE_SIZE, 0, 7, 0);
	++*mirror;
	munmap(mirror, PAGE_SIZE);
}

static uint8_t read_stored(void)
{
	uint8_t byte;

	assert_int_equal(pread(contents, &byte, 1, AT(7)), 1);
	return byte;
}

static bool is_store_missed(action *fn)
{
	_cleanup_(ranges_done) struct ranges unchanged = {0};
	const uint8_t before = read_stored();

	(void)scan();
	assert_int_equal(scan(), 0);
	run_in(1, fn);
	assert_int_not_equal(read_stored(), before);
	(void)scan_last();
	unchanged = shared_watch_take_unchanged(watch, file);
	for (size_t i = 0; i < unchanged.count; i++)
		if (unchanged.list[i].start <= AT(7) && AT(7) < unchanged.list[i].end)
			return true;
	return false;
}

static void misses_no_kind_of_store(void **state)
{
	action *const stores[] = {store_by_direct_read, store_by_vmsplice,  store_by_futex,
				  store_by_process_vm,  store_by_proc_mem,  store_in_vfork_child,
				  store_and_collapse,   store_and_page_out, store_while_split,
				  store_and_map_over,   store_in_mirror};
	/* The page is first absent from the page tables, writable, or part of a huge page. */
	action *const first[] = {NULL, store, store_and_collapse};

	for (size_t i = 0; i < ARRAY_SIZE(stores); i++) {
		for (size_t k = 0; k < 2 * ARRAY_SIZE(first); k++) {
			is_restored = k % 2;
			start(2);
			if (first[k / 2])
				run_in(1, first[k / 2]);
			if (is_store_missed(stores[i]))
				fail_msg("missed store %zu in case %zu", i, k);
			stop(state);
		}
	}
}

static void set_up_aio(void)
{
	syscall(SYS_io_setup, 1, &(unsigned long){0});
}

static void execute_other_program(void)
{
	dup2(orders, STDIN_FILENO);
	dup2(orders, STDOUT_FILENO);
	execl("/bin/sh", "sh", "-c", "printf done; read line", NULL);
}

static void proves_nothing_after_aio_or_exec(void **state)
{
	action *const changes[] = {set_up_aio, execute_other_program};

	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		start(2);
		(void)scan();
		run_in(1, changes[i]);
		assert_int_equal(scan(), PAGES);
		stop(state);
	}
}

static void begins_anew_after_a_few_forks(void **state)
{
	start(2);
	(void)scan();
	run_in(0, store_in_child);
	assert_int_equal(scan(), PAGES);
	run_in(0, store);
	assert_int_equal(scan(), 1);
	for (int i = 0; i < 10; i++)
		run_in(0, store_in_child);
	assert_int_equal(scan(), PAGES);
	assert_false(shared_watch_is_on(watch));
}

static void ends_with_a_process(void **state)
{
	start(2);
	(void)scan();
	run_in(1, store);
	kill(pids[1], SIGKILL);
	assert_int_equal(waitid(P_PID, (id_t)pids[1], &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
	assert_int_equal(scan(), PAGES);
	assert_false(shared_watch_is_on(watch));
}

static void open_lookalike(void)
{
	(void)memfd_create("/dev/zero", 0);
}

static void needs_every_way_to_the_memory(void **state)
{
	action *const obstacles[] = {NULL, store_in_second_mapping, open_lookalike};

	for (size_t i = 0; i < ARRAY_SIZE(obstacles); i++) {
		start(obstacles[i] ? 2 : 1);
		if (obstacles[i])
			run_in(1, obstacles[i]);
		(void)scan();
		assert_false(shared_watch_is_on(watch));
		stop(state);
	}
}

static void add_guard(void)
{
	madvise(area, PAGE_SIZE, GUARD_INSTALL);
}

static void leaves_guard_pages_to_criu(void **state)
{
	void *probe = mmap(NULL, PAGE_SIZE, PROT_READ, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (madvise(probe, PAGE_SIZE, GUARD_INSTALL) < 0)
		skip();
	start(2);
	run_in(0, add_guard);
	(void)scan();
	assert_int_equal(scan_last(), 1);
}

static void survives_quick_smaps(void **state)
{
	_cleanup_(ranges_done) struct ranges mappings = {0};
	_cleanup_free_ char *text = NULL;
	struct quick_smaps *q;

	start(2);
	(void)scan();
	assert_int_equal(shared_watch_mappings(watch, pids[0], &mappings), 0);
	q = quick_smaps_new(pids[0], UINT64_MAX, &mappings);
	assert_non_null(q);
	shared_watch_hold(watch);
	assert_int_equal(quick_smaps_read(q, -1, shared_watch_uffd(watch, pids[0]), &text), 0);
	quick_smaps_free(q);
	assert_int_equal(scan_last(), 2);
	assert_int_equal(count_doubtful(), 1); /* where the mapping was split */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(finds_the_writes_of_all_processes, stop),
		cmocka_unit_test_teardown(proves_nothing_when_it_could_miss_a_change, stop),
		cmocka_unit_test_teardown(misses_no_kind_of_store, stop),
		cmocka_unit_test_teardown(proves_nothing_after_aio_or_exec, stop),
		cmocka_unit_test_teardown(begins_anew_after_a_few_forks, stop),
		cmocka_unit_test_teardown(ends_with_a_process, stop),
		cmocka_unit_test_teardown(needs_every_way_to_the_memory, stop),
		cmocka_unit_test_teardown(leaves_guard_pages_to_criu, stop),
		cmocka_unit_test_teardown(survives_quick_smaps, stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
