/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up processes by their place in /proc, without listing them all; see pid_range.h. */
#include "job/container/pid_range.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "job/init/init.h"
#include "policy/pid_blocks.h"

#define SHARE 32         /* a job gets this part of all PIDs */
#define PID_MAX_MIN 8192 /* below it, no range is far from the others */
#define TAKEN_MAX 16     /* ranges with more processes are equally bad */
#define PID_POSITION 258 /* /proc lists a process at its PID plus this */

struct candidate {
	uint32_t first, taken;
};

static int compare_use(const void *a, const void *b)
{
	return (int)((const struct candidate *)a)->taken -
	       (int)((const struct candidate *)b)->taken;
}

/*
 * Counts up to @most. Reads only a few entries, because the kernel makes an inode for each process
 * that it lists.
 */
static uint32_t count_taken(int proc, uint32_t first, uint32_t count, uint32_t most)
{
	const size_t one_entry = 32; /* bytes: room for any PID, but not for two */
	struct dirent64 entry;
	uint32_t taken = 0;

	if (lseek(proc, (off_t)first + PID_POSITION, SEEK_SET) < 0)
		return 0;
	while (taken < most && getdents64(proc, &entry, one_entry) > 0) {
		const uint64_t pid = number_after(entry.d_name, "", 10);

		if (pid >= first + count)
			break;
		taken += pid >= first;
	}
	return taken;
}

uint32_t pid_range_last_process(int proc, uint32_t first, uint32_t count)
{
	if (!count_taken(proc, first, count, 1))
		return 0;
	while (count > 1) {
		const uint32_t half = count / 2;

		if (count_taken(proc, first + half, count - half, 1)) {
			first += half;
			count -= half;
		} else {
			count = half;
		}
	}
	return first;
}

static uint32_t last_pid(void)
{
	uint64_t pid;

	if (file_read_number(AT_FDCWD, "/proc/sys/kernel/ns_last_pid", 10, &pid) < 0)
		return (uint32_t)getpid();
	return (uint32_t)pid;
}

bool pid_range_read_limits(uint32_t *ret_max, uint32_t *ret_last)
{
	uint64_t max = 0;

	if (file_read_number(AT_FDCWD, "/proc/sys/kernel/pid_max", 10, &max) < 0 ||
	    max < PID_MAX_MIN || max > PID_LIMIT)
		return false;
	*ret_max = (uint32_t)max;
	*ret_last = last_pid();
	return true;
}

size_t pid_ranges_propose(Mosix__PidRange ret[JOB_PID_RANGES_MAX])
{
	_cleanup_fd_ int proc = open(own_proc_path(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	uint32_t random[JOB_PID_RANGES_MAX], count, starts, max, last;
	struct candidate list[JOB_PID_RANGES_MAX] = {0};

	if (proc < 0 || !pid_range_read_limits(&max, &last) ||
	    getrandom(random, sizeof(random), GRND_NONBLOCK) != sizeof(random))
		return 0;
	count = max / SHARE;
	starts = max - count - INIT_PIDS_MIN;
	/* The machine counts on from its last PID, so begin a quarter to three quarters ahead. */
	for (size_t i = 0; i < JOB_PID_RANGES_MAX; i++) {
		list[i].first =
			INIT_PIDS_MIN + (last + starts / 4 + random[i] % (starts / 2)) % starts;
		list[i].taken = count_taken(proc, list[i].first, count, TAKEN_MAX);
	}
	qsort(list, JOB_PID_RANGES_MAX, sizeof(*list), compare_use);
	for (size_t i = 0; i < JOB_PID_RANGES_MAX; i++) {
		mosix__pid_range__init(&ret[i]);
		ret[i].has_first = ret[i].has_count = true;
		ret[i].first = list[i].first;
		ret[i].count = count;
	}
	return JOB_PID_RANGES_MAX;
}
