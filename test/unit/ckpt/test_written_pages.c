/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the tracking of written pages: a child writes, drops, moves and maps memory on command. */
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <linux/userfaultfd.h>

#include "ckpt/memory/quick_smaps.h"
#include "ckpt/memory/written_pages.h"
#include "ckpt/process/tasks.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "test/unit/harness.h"

#define AREA (4u << 20)
#define FULL 100u /* pages of the area that have contents */
#define LEFT 91u  /* pages that remain after some were dropped */

static uint8_t *area, *other; /* at the same addresses in the child */
static int ask[2], answer[2];

static void obey(char c)
{
	switch (c) {
	case 'w': /* writes a page */
		area[7 * PAGE_SIZE]++;
		break;
	case 'r': /* reads a present page and an absent one */
		c = (char)(area[8 * PAGE_SIZE] + area[200 * PAGE_SIZE]);
		break;
	case 'd': /* drops pages, and writes one of them again */
		madvise(area, 10 * PAGE_SIZE, MADV_DONTNEED);
		area[3 * PAGE_SIZE] = 1;
		break;
	case 'm': /* moves the area */
		mremap(area, AREA, AREA, MREMAP_MAYMOVE | MREMAP_FIXED, other);
		break;
	case 'n': /* maps a new area in its place */
		mmap(area, AREA, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED,
		     -1, 0);
		area[9 * PAGE_SIZE] = 1;
		break;
	case 'f': /* changes flags that /proc/PID/maps does not show */
		madvise(area, AREA, MADV_DONTFORK);
		madvise(other, AREA, MADV_WIPEONFORK);
		break;
	default:
		break;
	}
}

static void child(void)
{
	unsigned char c = (unsigned char)syscall(SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY);

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	memset(area, 1, FULL * PAGE_SIZE);
	while (write(answer[1], &c, 1) == 1 && read(ask[0], &c, 1) == 1)
		obey((char)c);
	_exit(0);
}

/* Sends a command to the child and waits until the child has carried it out. */
static void command(char c)
{
	assert_int_equal(write(ask[1], &c, 1), 1);
	assert_int_equal(read(answer[0], &c, 1), 1);
}

static size_t count(const struct ranges *r)
{
	size_t n = 0;

	for (size_t i = 0; i < r->count; i++)
		n += (r->list[i].end - r->list[i].start) / PAGE_SIZE;
	return n;
}

static size_t count_in(const struct ranges *pages, const struct ranges *area)
{
	struct ranges inside = {0}, outside = {0};
	size_t n;

	assert_int_equal(ranges_split(pages, area, &inside, &outside), 0);
	n = count(&inside);
	ranges_done(&inside);
	ranges_done(&outside);
	return n;
}

/*
 * Returns the number of written pages at @at, and stores the index of the first in @first. Asserts
 * that @there pages have contents.
 */
static size_t written(int uffd, pid_t pid, const uint8_t *at, size_t there, size_t *first)
{
	const struct range room = {(uintptr_t)at, (uintptr_t)at + AREA};
	const struct ranges here = {(struct range *)&room, 1, 1};
	struct ranges all = {0}, ours = {0}, rest = {0}, last = {0}, present = {0};
	struct areas areas = {0};
	char path[40];
	int pagemap;
	size_t n;

	snprintf(path, sizeof(path), "/proc/%d/pagemap", (int)pid);
	pagemap = open(path, O_RDONLY | O_CLOEXEC);
	assert_int_equal(memory_areas(pid, &areas), 0);
	assert_int_equal(written_pages_find_last(pagemap, &areas.anonymous, &last, &present), 0);
	assert_int_equal(written_pages_find(uffd, pagemap, &areas.anonymous, &all), 0);
	areas_done(&areas);
	assert_int_equal(ranges_split(&all, &here, &ours, &rest), 0);
	ranges_done(&rest);
	/* The scan has left no marks that count as pages. */
	assert_int_equal(memory_pages(pagemap, room.start, room.end, &rest), 0);
	assert_int_equal(count(&rest), there);
	*first = ours.count ? (ours.list[0].start - room.start) / PAGE_SIZE : 0;
	n = count(&ours);
	assert_int_equal(count_in(&last, &here), n);
	assert_int_equal(count_in(&present, &here), there);
	ranges_done(&last);
	ranges_done(&present);
	ranges_done(&all);
	ranges_done(&ours);
	ranges_done(&rest);
	close(pagemap);
	return n;
}

static uint8_t *map(void)
{
	uint8_t *p = mmap(NULL, AREA, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	assert_true(p != MAP_FAILED);
	madvise(p, AREA, MADV_NOHUGEPAGE);
	return p;
}

static void remove_counts(char *smaps)
{
	char *rest = smaps, *line;

	while ((line = strtok_r(rest, "\n", &rest))) {
		if (!strchr(line, '-') && !strstr(line, "VmFlags:"))
			continue;
		memmove(smaps, line, strlen(line) + 1);
		smaps += strlen(smaps);
	}
}

/* The area at @other counts as huge. */
static void check_quick_smaps(int uffd, pid_t pid)
{
	struct quick_smaps *q = quick_smaps_new(pid, LEFT * PAGE_SIZE, &(struct ranges){0});
	char *quick, *real;

	assert_non_null(q);
	command('f');
	assert_int_equal(quick_smaps_read(q, uffd, -1, &quick), 0);
	assert_int_equal(file_read_at(AT_FDCWD, proc_path(pid, "smaps").s, 16u << 20, &real, NULL),
			 0);
	assert_string_not_equal(quick, real);
	remove_counts(quick);
	remove_counts(real);
	assert_string_equal(quick, real);
	assert_non_null(strstr(quick, " wf"));
	quick_smaps_free(q);
	free(quick);
	free(real);
}

static void written_pages_are_found(void **state)
{
	unsigned char number;
	size_t first;
	pid_t pid;
	int uffd;

	area = map();
	other = map();
	munmap(other, AREA);
	assert_true(pipe(ask) == 0 && pipe(answer) == 0);
	pid = fork();
	if (pid == 0)
		child();
	assert_int_equal(read(answer[0], &number, 1), 1);
	uffd = tasks_copy_fd(pid, number);
	if (uffd < 0 || written_pages_begin(uffd) < 0)
		skip(); /* no permission to trace, or an old kernel */
	assert_int_equal(written(uffd, pid, area, FULL, &first), FULL);
	assert_int_equal(written(uffd, pid, area, FULL, &first), 0);
	command('r');
	assert_int_equal(written(uffd, pid, area, FULL, &first), 0);
	command('w');
	assert_int_equal(written(uffd, pid, area, FULL, &first), 1);
	assert_int_equal(first, 7);
	assert_int_equal(written(uffd, pid, area, FULL, &first), 0);
	command('d');
	assert_int_equal(written(uffd, pid, area, LEFT, &first), 1);
	assert_int_equal(first, 3);
	/* Moved pages count as written, because no copy exists for their new address. */
	command('m');
	assert_int_equal(written(uffd, pid, other, LEFT, &first), LEFT);
	assert_int_equal(written(uffd, pid, other, LEFT, &first), 0);
	command('n');
	assert_int_equal(written(uffd, pid, area, 1, &first), 1);
	assert_int_equal(first, 9);
	check_quick_smaps(uffd, pid);
	close(uffd);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(written_pages_are_found)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
