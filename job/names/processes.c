/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads this node's /proc for a job; see processes.h. */
#include "job/names/processes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"

constexpr mode_t DIRECTORY = S_IFDIR | 0555;
constexpr mode_t TEXT = S_IFREG | 0444;
constexpr mode_t LINK = S_IFLNK | 0777;

/* Memory, environment and descriptors are missing: the reader may be a sandbox inside the job. */
const struct process_file process_files[] = {
	{".", DIRECTORY, false},    {"task", DIRECTORY, false}, {"cgroup", TEXT, false},
	{"children", TEXT, false},  {"cmdline", TEXT, false},   {"comm", TEXT, false},
	{"cpuset", TEXT, false},    {"cwd", LINK, true},        {"exe", LINK, true},
	{"io", TEXT, true},         {"limits", TEXT, false},    {"loginuid", TEXT, false},
	{"oom_adj", TEXT, false},   {"oom_score", TEXT, false}, {"oom_score_adj", TEXT, false},
	{"schedstat", TEXT, false}, {"sessionid", TEXT, false}, {"smaps_rollup", TEXT, true},
	{"stat", TEXT, true},       {"statm", TEXT, true},      {"status", TEXT, true},
	{"wchan", TEXT, false},
};

static bool is_of_job(pid_t pid)
{
	char group[PATH_MAX];
	const char *jobs =
		cgroup_name_of(pid, group, sizeof(group)) < 0 ? nullptr : strstr(group, "/jobs/");
	uint64_t job;
	uint32_t gen;

	return jobs && jobid_from_group(jobs + strlen("/jobs/"), &job, &gen);
}

/*
 * A job's process has a second PID on its node, and only its twin has the one that it knows. A
 * large machine has thousands of kernel threads, and each would cost a job's ps some round trips.
 */
static bool is_hidden(const struct process_query *q, pid_t pid)
{
	_cleanup_free_ char *status = nullptr;
	const char *numbers;

	if (proc_read(pid, "status", &status) < 0)
		return false;
	numbers = strstr(status, "\nNSpid:\t");
	numbers = numbers ? numbers + strlen("\nNSpid:\t") : "";
	return pid == getpid() || (q->deputy && number_after(status, "\nPPid:", 10) == q->deputy) ||
	       (!q->pid && number_after(status, "\nKthread:", 10)) ||
	       (numbers[strcspn(numbers, "\t\n")] == '\t' && is_of_job(pid));
}

static int list_numbers(const struct process_query *q, const char *path, struct packer *ret)
{
	_cleanup_dir_ DIR *dir = nullptr;
	const int r = fd_opendir(AT_FDCWD, path, &dir);

	for (const struct dirent *entry; r == 0 && (entry = readdir(dir));) {
		const pid_t pid = (pid_t)number_parse(entry->d_name, 1, INT32_MAX);

		if (pid > 0 && (q->pid || !is_hidden(q, pid)))
			pack_u32(ret, (uint32_t)pid);
	}
	return r;
}

static int read_contents(const struct process_query *q, const char *path, struct packer *ret)
{
	_cleanup_free_ char *text = nullptr;
	char link[PATH_MAX];
	size_t len = 0;
	int r;

	if (q->file == PROCESS_ITSELF)
		return 0;
	if (q->file == PROCESS_THREADS)
		return list_numbers(q, path, ret);
	if (S_ISLNK(process_files[q->file].mode)) {
		r = (int)readlink(path, link, sizeof(link));
		pack_raw(ret, link, (size_t)MAX(r, 0));
		return r < 0 ? -errno : 0;
	}
	r = file_read_at(AT_FDCWD, path, PROCESS_CONTENTS_MAX, &text, &len);
	pack_raw(ret, text, r < 0 ? 0 : len);
	return MIN(r, 0);
}

static struct proc_path path_of(const struct process_query *q)
{
	const char *name = process_files[q->file].name;

	if (!q->pid)
		return (struct proc_path){"/proc"};
	return q->tid ? proc_path((pid_t)q->pid, "task/%u/%s", q->tid, name)
		      : proc_path((pid_t)q->pid, "%s", name);
}

bool processes_parse(const uint8_t *data, size_t len, struct process_query *ret)
{
	if (len != sizeof(*ret))
		return false;
	memcpy(ret, data, len);
	return ret->file < PROCESS_FILES && (ret->pid || ret->file == PROCESS_THREADS);
}

struct process_answer processes_read(const struct process_query *q, struct packer *ret)
{
	const struct proc_path path = path_of(q);
	struct stat st = {};
	int r = lstat(path.s, &st) < 0 ? -errno : 0;

	if (r == 0 && q->wants_contents)
		r = read_contents(q, path.s, ret);
	return (struct process_answer){(uint32_t)-r, st.st_uid, st.st_gid,
				       .time = (uint32_t)st.st_mtime};
}

bool processes_answer(const uint8_t *data, size_t len, struct packer *ret)
{
	struct process_answer a = {.error = ENOENT};
	struct process_query q;

	if (!processes_parse(data, len, &q))
		return false;
	pack_raw(ret, &a, sizeof(a));
	if (!q.pid || !is_hidden(&q, (pid_t)q.pid))
		a = processes_read(&q, ret);
	if (!ret->failed)
		memcpy(ret->data, &a, sizeof(a));
	return true;
}
