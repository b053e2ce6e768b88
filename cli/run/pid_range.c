/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Picks the emptiest of some random ranges that this machine will not reach soon; see pid_range.h.
 */
#include "cli/run/pid_range.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "job/init/init.h"

#define CANDIDATES 8
#define SHARE 32         /* a job gets this part of all PIDs */
#define PID_MAX_MIN 8192 /* below it, no range is far from the others */

bool pid_range_choose(Mosix__PidRange *ret)
{
	_cleanup_dir_ DIR *proc = opendir("/proc");
	uint32_t first[CANDIDATES], taken[CANDIDATES] = {0}, count, starts;
	const struct dirent *entry;
	uint64_t max = 0;
	size_t best = 0;

	if (!proc || file_read_number(AT_FDCWD, "/proc/sys/kernel/pid_max", 10, &max) < 0 ||
	    max < PID_MAX_MIN || max > INT32_MAX ||
	    getrandom(first, sizeof(first), GRND_NONBLOCK) != sizeof(first))
		return false;
	count = (uint32_t)max / SHARE;
	starts = (uint32_t)max - count - INIT_PIDS_MIN;
	/* The machine counts on from our own PID, so begin a quarter to three quarters ahead. */
	for (size_t i = 0; i < CANDIDATES; i++)
		first[i] = INIT_PIDS_MIN +
			   ((uint32_t)getpid() + starts / 4 + first[i] % (starts / 2)) % starts;
	while ((entry = readdir(proc))) {
		const uint32_t pid = (uint32_t)number_after(entry->d_name, "", 10);

		for (size_t i = 0; i < CANDIDATES; i++)
			taken[i] += pid >= first[i] && pid < first[i] + count;
	}
	for (size_t i = 1; i < CANDIDATES; i++)
		best = taken[i] < taken[best] ? i : best;
	mosix__pid_range__init(ret);
	ret->has_first = ret->has_count = true;
	ret->first = first[best];
	ret->count = count;
	return true;
}
