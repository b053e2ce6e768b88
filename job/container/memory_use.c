/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a copy's memory from /proc and from its cgroup; see memory_use.h. */
#include "job/container/memory_use.h"

#include <sys/param.h>
#include <sys/xattr.h>

#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/kernel_file.h"
#include "common/system/proc.h"

static uint64_t bytes_after(const char *text, const char *key)
{
	return number_after(text, key, 10) << 10;
}

/* Returns a bound on its shared memory that is in the swap, which no process shows. */
static uint64_t add_process(struct memory_use *m, pid_t pid, bool with_files)
{
	_cleanup_free_ char *text = NULL;
	uint64_t swapped, bytes, known;
	struct proc_stat st;

	if (proc_read(pid, "status", &text) < 0)
		return 0;
	swapped = bytes_after(text, "\nVmSwap:");
	bytes = swapped + bytes_after(text, "\nRssAnon:") + bytes_after(text, "\nRssShmem:");
	if (with_files)
		bytes += bytes_after(text, "\nRssFile:");
	m->bytes += bytes;
	m->swapped_bytes += swapped;
	m->least_bytes = MAX(m->least_bytes, bytes);
	if (swapped && proc_stat(pid, &st) == 0)
		m->faults += st.faults;
	known = bytes_after(text, "\nVmData:") + bytes_after(text, "\nVmStk:") +
		bytes_after(text, "\nVmExe:") + bytes_after(text, "\nVmLib:") +
		bytes_after(text, "\nRssShmem:");
	return MAX(bytes_after(text, "\nVmSize:"), known) - known;
}

/* Returns false if @cgroup has no memory controller. */
static bool correct_by_cgroup(struct memory_use *m, const char *cgroup, bool with_files,
			      uint64_t unseen_most)
{
	uint64_t swapped = 0, bytes, shmem, unseen;
	char text[4096];

	if (kernel_file_read(cgroup, "memory.swap.current", text, sizeof(text)))
		swapped = number_after(text, "", 10);
	if (!kernel_file_read(cgroup, "memory.stat", text, sizeof(text)))
		return false;
	/* A page that is in both places counts as resident. */
	swapped -= MIN(swapped, kernel_file_number(text, "swapcached"));
	unseen = MIN(unseen_most, swapped - MIN(swapped, m->swapped_bytes));
	m->bytes += unseen;
	m->swapped_bytes += unseen;
	m->faults = swapped ? kernel_file_number(text, "pgmajfault") : 0;
	shmem = kernel_file_number(text, "shmem");
	bytes = swapped + kernel_file_number(text, "anon") +
		MAX(shmem, with_files ? kernel_file_number(text, "file_mapped") : 0);
	if (bytes >= m->bytes)
		return true;
	m->bytes = MAX(bytes, m->least_bytes);
	m->swapped_bytes = MIN(MIN(m->swapped_bytes, m->bytes), swapped + m->bytes - bytes);
	return true;
}

struct memory_use memory_use_read(const char *cgroup, const pid_t *pids, int count, bool with_files)
{
	struct memory_use m = {0};
	uint64_t unseen_most = 0;

	for (int i = 0; i < count; i++)
		unseen_most += add_process(&m, pids[i], with_files);
	m.is_sum = !correct_by_cgroup(&m, cgroup, with_files, unseen_most);
	return m;
}

uint64_t memory_use_read_repeated(const pid_t *pids, int count)
{
	uint64_t sum = 0, shares = 0;

	for (int i = 0; i < count; i++) {
		_cleanup_free_ char *text = NULL;

		if (proc_read(pids[i], "smaps_rollup", &text) < 0)
			continue;
		/* Other programs share the pages of files too, so a share is too little. */
		sum += bytes_after(text, "\nAnonymous:") + bytes_after(text, "\nSwap:");
		shares += bytes_after(text, "\nPss_Anon:") + bytes_after(text, "\nSwapPss:");
	}
	return sum - MIN(sum, shares);
}

bool memory_use_has_lost_process(const char *cgroup)
{
	char text[512];

	return kernel_file_read(cgroup, "memory.events", text, sizeof(text)) &&
	       kernel_file_number(text, "oom_kill");
}

bool memory_use_was_chosen_by_oomd(const char *cgroup)
{
	return getxattr(cgroup, "user.oomd_ooms", NULL, 0) > 0;
}
