/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job whose memory changes in every way at once: threads map, fill, change, move, shrink, drop,
 * protect and unmap areas, and children check the memory that they inherit. A version per page
 * determines its expected contents. Some areas are shared with the children, locked, backed by huge
 * pages, or mapped from a file.
 *
 * usage: storm THREADS SECONDS [shared|steady]
 *
 * With "shared", all areas are shared memory of some kind, and some changes use a descriptor.
 * With "steady", they are anonymous shared memory. Few pages change at a time and the mappings
 * rarely do, so ckpt/memory/shared_watch.h lasts through many moves.
 *
 * Prints "bad N" and exits with status 0 if N is 0. SIGUSR1 ends it early.
 */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PAGE 4096u
#define PAGES_MAX 1024u
#define AREAS 6
#define REPORTS_MAX 5

enum kind { SHARED, LOCKED, HUGE, OF_FILE, PLAIN };
enum backing { ANONYMOUS, SEGMENT, MEMFD, NAMED, DELETED, BACKINGS };

struct area {
	enum kind kind;
	uint64_t *mem; /* NULL: not mapped */
	size_t pages;
	uint32_t version[PAGES_MAX]; /* 0: all zeros (never written, or dropped) */
	int prot;
	enum backing backing; /* of a SHARED area */
	int handle;           /* its descriptor, or the ID of its segment */
	char name[32];        /* in /dev/shm */
};

static int zeros; /* memfd that backs the OF_FILE areas */
static bool all_shared, steady;
static atomic_uint bad;
static _Atomic time_t end;

static uint64_t next_random(uint64_t *x)
{
	*x ^= *x << 13;
	*x ^= *x >> 7;
	return *x ^= *x << 17;
}

static uint64_t *page_of(const struct area *a, size_t i)
{
	return a->mem + i * PAGE / sizeof(uint64_t);
}

/* Returns the expected word @k of page @i, which is unique to its position and version. */
static uint64_t expected_word(const struct area *a, size_t i, size_t k)
{
	return a->version[i] ? (uint64_t)a->version[i] << 32 | (i * 512 + k) : 0;
}

static void expect(bool ok, const char *call, const struct area *a)
{
	if (!ok && bad++ < REPORTS_MAX)
		fprintf(stderr, "%d: %s of %p, kind %d: %m\n", getpid(), call, (void *)a->mem,
			a->kind);
}

static void check_page(const struct area *a, size_t i)
{
	const uint64_t *page = page_of(a, i);
	size_t k = 0;

	while (k < PAGE / sizeof(uint64_t) && page[k] == expected_word(a, i, k))
		k += 37;
	if (k < PAGE / sizeof(uint64_t) && bad++ < REPORTS_MAX)
		fprintf(stderr, "%d: %p in page %zu of %zu, kind %d, is %lx, not %lx\n", getpid(),
			(const void *)&page[k], i, a->pages, a->kind, page[k],
			expected_word(a, i, k));
}

static void check_area(const struct area *a)
{
	for (size_t i = 0; i < a->pages; i++)
		check_page(a, i);
}

/* Changes random pages. Without @writes, only records the changes that a child has made. */
static void change(struct area *a, uint64_t *x, bool writes)
{
	for (size_t n = steady ? 2 : a->pages / 4 + 1; n; n--) {
		size_t i = next_random(x) % a->pages;
		const bool by_call = a->backing >= MEMFD && i % 4 == 0;
		static _Thread_local uint64_t buf[PAGE / sizeof(uint64_t)];
		uint64_t *to = by_call ? buf : page_of(a, i);

		a->version[i]++;
		for (size_t k = 0; writes && k < PAGE / sizeof(uint64_t); k++)
			to[k] = expected_word(a, i, k);
		if (writes && by_call)
			expect(pwrite(a->handle, buf, PAGE, (off_t)(i * PAGE)) == PAGE, "pwrite",
			       a);
	}
}

static void protect(struct area *a, int prot)
{
	expect(mprotect(a->mem, a->pages * PAGE, prot) == 0, "mprotect", a);
	a->prot = prot;
}

static void drop(struct area *a, uint64_t *x)
{
	size_t from = next_random(x) % a->pages, n = (a->pages - from + 1) / 2;

	expect(madvise(page_of(a, from), n * PAGE,
		       a->kind == SHARED ? MADV_REMOVE : MADV_DONTNEED_LOCKED) == 0,
	       "madvise", a);
	memset(a->version + from, 0, n * sizeof(*a->version));
}

static void resize(struct area *a, uint64_t *x)
{
	size_t pages = 1 + next_random(x) % PAGES_MAX;
	void *p = mremap(a->mem, a->pages * PAGE, pages * PAGE, MREMAP_MAYMOVE);

	expect(p != MAP_FAILED, "mremap", a);
	if (p == MAP_FAILED)
		return;
	a->mem = p;
	for (size_t i = a->pages; i < pages; i++)
		a->version[i] = 0;
	a->pages = pages;
}

static void check_in_child(struct area *a, uint64_t *x)
{
	pid_t pid = fork();
	int status = 0;

	if (pid == 0) {
		bad = 0;
		usleep(30000);
		check_area(a);
		change(a, x, true);
		_exit(bad != 0);
	}
	expect(pid > 0 && waitpid(pid, &status, 0) == pid && !status, "fork", a);
	if (a->kind == SHARED)
		change(a, x, false);
}

static void release(struct area *a)
{
	if (a->mem)
		munmap(a->mem, a->pages * PAGE);
	if (a->backing == SEGMENT)
		expect(shmctl(a->handle, IPC_RMID, NULL) == 0, "shmctl", a);
	if (a->backing >= MEMFD)
		close(a->handle);
	if (a->backing == NAMED)
		expect(shm_unlink(a->name) == 0, "shm_unlink", a);
	memset(a, 0, sizeof(*a));
}

static void *map_area(struct area *a)
{
	const int flags = a->kind == SHARED ? MAP_SHARED : MAP_PRIVATE;
	const size_t size = a->pages * PAGE;
	static atomic_uint names;

	if (a->backing == ANONYMOUS)
		return mmap(NULL, size, a->prot, flags | (a->kind == OF_FILE ? 0 : MAP_ANONYMOUS),
			    zeros, 0);
	if (a->backing == SEGMENT) {
		a->handle = shmget(IPC_PRIVATE, size, 0600);
		return shmat(a->handle, NULL, 0);
	}
	snprintf(a->name, sizeof(a->name), "storm.%u", names++);
	if (a->backing == MEMFD)
		a->handle = memfd_create("storm", 0);
	else
		a->handle = shm_open(a->name, O_RDWR | O_CREAT | O_EXCL, 0600);
	if (a->backing == DELETED)
		shm_unlink(a->name);
	expect(ftruncate(a->handle, (off_t)size) == 0, "ftruncate", a);
	return mmap(NULL, size, a->prot, flags, a->handle, 0);
}

static void renew(struct area *a, uint64_t *x)
{
	release(a);
	a->pages = 1 + next_random(x) % PAGES_MAX;
	a->prot = PROT_READ | PROT_WRITE;
	a->kind = next_random(x) % 4 ? PLAIN : (enum kind)(next_random(x) % PLAIN);
	if (all_shared) {
		a->kind = SHARED;
		a->backing = steady ? ANONYMOUS : (enum backing)(next_random(x) % BACKINGS);
	}
	a->mem = map_area(a);
	if (a->mem == MAP_FAILED)
		abort();
	/* RLIMIT_MEMLOCK or the kernel may refuse these. */
	if (a->kind == LOCKED)
		(void)mlock(a->mem, a->pages * PAGE);
	if (a->kind == HUGE)
		(void)madvise(a->mem, a->pages * PAGE, MADV_HUGEPAGE);
}

static void random_operation(struct area *a, uint64_t *x)
{
	unsigned int what = a->mem ? next_random(x) % 64 : 63;

	if (steady && a->mem && what >= 52 && next_random(x) % 128)
		return;
	/* An earlier turn may have left the area protected, with its contents intact. */
	if (a->mem && a->prot != (PROT_READ | PROT_WRITE))
		protect(a, PROT_READ | PROT_WRITE);
	if (what == 63)
		renew(a, x);
	else if (what > 58 && a->kind != SHARED && a->kind != LOCKED)
		resize(a, x);
	else if (what > 52)
		drop(a, x);
	else if (what == 52)
		check_in_child(a, x);
	else if (what > 40)
		change(a, x, true);
	check_area(a);
	if (what > 35 && what <= 40)
		protect(a, what == 40 ? PROT_NONE : PROT_READ);
}

static void *run_thread(void *seed)
{
	uint64_t x = (uintptr_t)seed * 0x9e3779b97f4a7c15u;
	struct area *areas = calloc(AREAS, sizeof(*areas));
	const struct timespec rest = {.tv_nsec = 200000};

	while (areas && !bad && time(NULL) < end) {
		random_operation(&areas[next_random(&x) % AREAS], &x);
		nanosleep(&rest, NULL);
	}
	free(areas);
	return NULL;
}

static void end_now(int sig)
{
	end = 0;
}

int main(int argc, char **argv)
{
	int threads = argc > 2 ? atoi(argv[1]) : 0;
	pthread_t t[64];

	if (threads < 1 || threads > 64)
		return 2;
	all_shared = argc > 3;
	steady = all_shared && strcmp(argv[3], "steady") == 0;
	zeros = memfd_create("zeros", 0);
	if (ftruncate(zeros, PAGES_MAX * PAGE) < 0)
		return 2;
	end = time(NULL) + atoi(argv[2]);
	signal(SIGUSR1, end_now);
	printf("begun\n");
	fflush(stdout);
	for (int i = 0; i < threads; i++)
		pthread_create(&t[i], NULL, run_thread, (void *)(uintptr_t)(i + 1));
	for (int i = 0; i < threads; i++)
		pthread_join(t[i], NULL);
	printf("bad %u\n", bad);
	return bad != 0;
}
