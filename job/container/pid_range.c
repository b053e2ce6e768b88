/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sorts random ranges that this machine will not reach soon by their use; see pid_range.h. */
#include "job/container/pid_range.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "job/init/init.h"

#define SHARE 32         /* a job gets this part of all PIDs */
#define PID_MAX_MIN 8192 /* below it, no range is far from the others */

struct candidate {
	uint32_t first, taken;
};

static int compare_use(const void *a, const void *b)
{
	return (int)((const struct candidate *)a)->taken -
	       (int)((const struct candidate *)b)->taken;
}

size_t pid_ranges_propose(Mosix__PidRange ret[JOB_PID_RANGES_MAX])
{
	_cleanup_dir_ DIR *proc = opendir("/proc");
	uint32_t random[JOB_PID_RANGES_MAX], count, starts;
	struct candidate list[JOB_PID_RANGES_MAX] = {0};
	const uint32_t own = (uint32_t)getpid();
	const struct dirent *entry;
	uint64_t max = 0;

	if (!proc || file_read_number(AT_FDCWD, "/proc/sys/kernel/pid_max", 10, &max) < 0 ||
	    max < PID_MAX_MIN || max > INT32_MAX ||
	    getrandom(random, sizeof(random), GRND_NONBLOCK) != sizeof(random))
		return 0;
	count = (uint32_t)max / SHARE;
	starts = (uint32_t)max - count - INIT_PIDS_MIN;
	/* The machine counts on from our own PID, so begin a quarter to three quarters ahead. */
	for (size_t i = 0; i < JOB_PID_RANGES_MAX; i++)
		list[i].first =
			INIT_PIDS_MIN + (own + starts / 4 + random[i] % (starts / 2)) % starts;
	while ((entry = readdir(proc))) {
		const uint32_t pid = (uint32_t)number_after(entry->d_name, "", 10);

		for (size_t i = 0; i < JOB_PID_RANGES_MAX; i++)
			list[i].taken += pid >= list[i].first && pid < list[i].first + count;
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
