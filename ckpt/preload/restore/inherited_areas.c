/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: holds the job's pages in criu, and passes them to its
 * processes through criu's forks. No step copies a page:
 *
 * 1. The worker writes the pages into a pool while the job still runs at the source.
 * 2. When it knows the job's mappings, it sends a plan (inherited_plan.h). criu makes a new mapping
 *    for each run, and moves the pages there with UFFDIO_MOVE. The pool itself would not do: a
 *    mapping can never lose MADV_HUGEPAGE or MAP_NORESERVE, nor be joined from several others.
 * 3. Each fork passes on the runs of the child and its descendants, and the parent unmaps them.
 * 4. Where criu would map an empty area at a temporary place, it gets that part of the run. criu
 *    then moves it to its address, and restores its protection and advice.
 *
 * If a step fails, so does the mmap() of step 4, and with it the restore.
 */
#include "ckpt/preload/restore/inherited_areas.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/userfaultfd.h>

#include "ckpt/preload/restore/inherited_plan.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

#define PRIVATE (MAP_PRIVATE | MAP_ANONYMOUS)

/* Each process has its own copy of all this, and of the plan. */
static struct inherited_head head;
static struct inherited_run *runs;
static struct inherited_area *areas;
static int build_errno;         /* why the runs are missing, or 0 */
static uint32_t generation;     /* 1 in init */
static bool has_runs, has_room; /* it owns runs; criu has reserved their temporary place */
static uint64_t zone_used_end = WAITING_ZONE_START;

/* The functions that return bool or a pointer set errno when they fail. */

static char *map_anonymous(uint64_t place, size_t len, int prot, int flags)
{
	const long r = syscall(SYS_mmap, place, len, (long)prot, (long)flags, -1L, 0L);

	return r == -1 ? NULL : (char *)r;
}

/* A huge page survives mremap() only between addresses that are equal modulo its size. */
static size_t distance_to_align(const char *place, uint64_t address)
{
	return (address - (uintptr_t)place) % BLOCK_BYTES;
}

/* Maps @len bytes that are aligned like @address, and that no child inherits. */
static char *map_aligned(uint64_t address, size_t len, int flags)
{
	char *room = map_anonymous(0, len + BLOCK_BYTES, PROT_READ | PROT_WRITE, flags);
	const size_t before = distance_to_align(room, address);

	if (!room || (before && munmap(room, before) < 0) ||
	    munmap(room + before + len, BLOCK_BYTES - before) < 0 ||
	    madvise(room + before, len, MADV_DONTFORK) < 0)
		return NULL;
	/* cppcheck-suppress deallocret ; only the two ends are unmapped */
	return room + before;
}

/* ------------------------------------------------------------------ the pool and the runs */

static int open_userfaultfd(void)
{
	_cleanup_fd_ int fd = (int)syscall(SYS_userfaultfd, O_CLOEXEC | UFFD_USER_MODE_ONLY);
	struct uffdio_api api = {.api = UFFD_API, .features = UFFD_FEATURE_MOVE};

	return fd < 0 || ioctl(fd, UFFDIO_API, &api) < 0 ? -1 : steal_fd(&fd);
}

static uint64_t map_pool(size_t len, int advice)
{
	_cleanup_fd_ int uffd = open_userfaultfd();
	char *pool = uffd < 0 ? NULL : map_aligned(0, len, PRIVATE | MAP_NORESERVE);

	if (pool)
		(void)madvise(pool, len, advice); /* the kernel may have no huge pages */
	return (uintptr_t)pool;
}

/* The kernel refuses to move a page that it is busy with. Then the rest of its block is copied. */
static bool take_step(int uffd, const struct inherited_step *step, uint64_t to)
{
	const uint64_t len = step->end - step->start;

	for (uint64_t done = 0; done < len;) {
		struct uffdio_move move = {to + done, step->from + done, len - done, 0, 0};
		struct uffdio_copy copy = {move.dst, move.src, move.len, 0, 0};

		if (ioctl(uffd, UFFDIO_MOVE, &move) == 0 || move.move > 0) {
			done += (uint64_t)move.move;
			continue;
		}
		if (copy.len > BLOCK_BYTES - copy.src % BLOCK_BYTES)
			copy.len = BLOCK_BYTES - copy.src % BLOCK_BYTES;
		if (ioctl(uffd, UFFDIO_COPY, &copy) < 0 && copy.copy <= 0)
			return false;
		(void)madvise((void *)(uintptr_t)copy.src, (size_t)copy.copy, MADV_DONTNEED);
		done += (uint64_t)copy.copy;
	}
	return true;
}

static bool build_run(int uffd, struct inherited_run *run, const struct inherited_step *steps)
{
	const size_t len = run->end - run->start;
	char *place = map_aligned(run->start, len, (int)run->flags);
	struct uffdio_register all = {{(uintptr_t)place, len}, UFFDIO_REGISTER_MODE_MISSING, 0};

	if (!place || ioctl(uffd, UFFDIO_REGISTER, &all) < 0)
		return false;
	for (uint64_t i = 0; i < run->step_count; i++)
		if (!take_step(uffd, &steps[i], (uintptr_t)place + (steps[i].start - run->start)))
			return false;
	run->place = place;
	return ioctl(uffd, UFFDIO_UNREGISTER, &all.range) == 0;
}

static bool build_runs(int file, size_t len)
{
	_cleanup_fd_ int uffd = open_userfaultfd();
	struct inherited_head *plan = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE, file, 0);
	const struct inherited_step *steps;

	if (uffd < 0 || !plan || plan == MAP_FAILED)
		return false;
	runs = (void *)(plan + 1);
	areas = (void *)(runs + plan->run_count);
	steps = (void *)(areas + plan->area_count);
	for (uint64_t i = 0; i < plan->run_count; i++)
		if (!build_run(uffd, &runs[i], steps + runs[i].first_step))
			return false;
	head = *plan;
	return true;
}

bool inherited_areas_serve(int sk)
{
	_cleanup_fd_ int file = -1;
	struct pool_request q;
	uint64_t address;

	if (recv(sk, &q, sizeof(q), MSG_PEEK) != sizeof(q) || q.magic != POOL_MAGIC)
		return false;
	if (unix_receive_fd(sk, &q, sizeof(q), &file, 0) != sizeof(q))
		_exit(CHILD_FAILED);
	if (q.order == POOL_DISCARD) {
		(void)madvise((void *)(uintptr_t)q.address, q.bytes, MADV_DONTNEED);
	} else if (q.order == POOL_BUILD) {
		build_errno = build_runs(file, q.bytes) ? 0 : errno;
	} else {
		address = map_pool(q.bytes,
				   q.order == POOL_MAP_HUGE ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
		(void)send(sk, &address, sizeof(address), MSG_NOSIGNAL);
	}
	return true;
}

/* ------------------------------------------------------------------ forks */

static bool is_for_child(const struct inherited_run *run, pid_t pid)
{
	return run->place && generation < run->generations &&
	       run->lineage[generation] == (uint32_t)pid;
}

static void advise_run(struct inherited_run *run, int advice)
{
	if (madvise(run->place, run->end - run->start, advice) < 0)
		_exit(CHILD_FAILED);
}

/* The job's own advice comes later, from criu. */
static void advise_own_areas(int advice)
{
	for (uint64_t i = 0; has_runs && i < head.area_count; i++)
		if (areas[i].place &&
		    madvise(areas[i].place, areas[i].end - areas[i].start, advice) < 0)
			_exit(CHILD_FAILED);
}

void inherited_areas_before_fork(pid_t pid)
{
	advise_own_areas(MADV_DONTFORK);
	for (uint64_t i = 0; i < head.run_count; i++)
		if (is_for_child(&runs[i], pid))
			advise_run(&runs[i], MADV_DOFORK);
}

static void begin_child(pid_t pid)
{
	for (uint64_t i = 0; has_runs && i < head.area_count; i++)
		if (areas[i].place)
			areas[i].place = NULL;
	has_runs = has_room = false;
	for (struct inherited_run *run = runs; run < runs + head.run_count; run++) {
		if (!is_for_child(run, pid))
			run->place = NULL;
		else if (run->generations == generation + 1)
			has_runs = true;
		else
			advise_run(run, MADV_DONTFORK);
	}
	generation++;
}

/* A page that the parent kept would be copied when the child writes to it. */
static void continue_parent(pid_t pid)
{
	advise_own_areas(MADV_DOFORK);
	for (struct inherited_run *run = runs; run < runs + head.run_count; run++) {
		if (!is_for_child(run, pid))
			continue;
		(void)munmap(run->place, run->end - run->start);
		run->place = NULL;
	}
}

void inherited_areas_after_fork(pid_t pid, long result)
{
	const int saved_errno = errno;

	if (!head.run_count)
		return;
	if (result == 0)
		begin_child(pid);
	else
		continue_parent(pid);
	errno = saved_errno;
}

/* ------------------------------------------------------------------ mappings */

/*
 * criu reserves room for a process's mappings, and puts them there end to end. Padding leaves holes
 * in that room, which must be far from where the kernel puts criu's own memory: that would stay in
 * the job. And criu relies on the lack of holes where the room overlaps the job's addresses.
 */
static void *reserve_room(size_t len)
{
	char *room;

	errno = ENOMEM;
	if (len > WAITING_ZONE_END - zone_used_end)
		return MAP_FAILED;
	room = map_anonymous(zone_used_end, len, PROT_NONE, PRIVATE | MAP_FIXED_NOREPLACE);
	if (!room)
		return MAP_FAILED;
	zone_used_end += len;
	has_room = true;
	return room;
}

static bool is_expected(uint64_t number, const char *place, size_t len)
{
	const struct inherited_run *run;

	if (number >= head.area_count || !has_room || (uintptr_t)place < WAITING_ZONE_START ||
	    (uintptr_t)place >= zone_used_end)
		return false;
	run = &runs[areas[number].run];
	return run->place && run->generations == generation && !areas[number].place &&
	       areas[number].end - areas[number].start == len;
}

/* criu accepts another address than it has asked for. */
static void *take_area(uint64_t number, char *place, size_t len, int prot)
{
	const struct inherited_run *run;
	struct inherited_area *area;

	errno = build_errno ? build_errno : EBADMSG;
	if (!is_expected(number, place, len))
		return MAP_FAILED;
	area = &areas[number];
	run = &runs[area->run];
	if (len >= BLOCK_BYTES) {
		if (munmap(place, len + BLOCK_BYTES) < 0)
			return MAP_FAILED;
		place += distance_to_align(place, area->start);
	}
	if (mremap(run->place + (area->start - run->start), len, len, MREMAP_FIXED | MREMAP_MAYMOVE,
		   place) != place ||
	    mprotect(place, len, prot) < 0)
		return MAP_FAILED;
	area->place = place;
	return place;
}

void *inherited_areas_map(void *place, size_t len, int prot, int flags, int fd, uint64_t offset)
{
	if (fd == INHERITED_FD)
		return take_area(offset, place, len, prot);
	/* criu leaves a mapping alone that seems to be at its address already. */
	if (fd == PADDING_FD)
		return (void *)(uintptr_t)offset;
	if (has_runs && !has_room && !place && prot == PROT_NONE && flags == PRIVATE)
		return reserve_room(len);
	return NULL;
}
