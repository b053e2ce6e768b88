/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads this node's /proc for a job; see processes.h. */
#include "job/names/processes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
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
	{".", DIRECTORY},    {"task", DIRECTORY},     {"cgroup", TEXT},    {"children", TEXT},
	{"cmdline", TEXT},   {"comm", TEXT},          {"cpuset", TEXT},    {"cwd", LINK},
	{"exe", LINK},       {"limits", TEXT},        {"loginuid", TEXT},  {"oom_adj", TEXT},
	{"oom_score", TEXT}, {"oom_score_adj", TEXT}, {"schedstat", TEXT}, {"sessionid", TEXT},
	{"stat", TEXT},      {"statm", TEXT},         {"status", TEXT},    {"wchan", TEXT},
};

/* This kernel gives the processes of jobs second numbers. Their own ones belong to their twins. */
static bool is_of_job(pid_t pid)
{
	char group[PATH_MAX];
	const char *jobs =
		cgroup_name_of(pid, group, sizeof(group)) < 0 ? nullptr : strstr(group, "/jobs/");
	uint64_t job;
	uint32_t gen;
	pid_t inner;

	return jobs && jobid_from_group(jobs + strlen("/jobs/"), &job, &gen) &&
	       proc_ns_pid(pid, &inner) == 0 && inner != pid;
}

/* A large machine has thousands, and each costs a job's ps some round trips. */
static bool is_kernel_thread(pid_t pid)
{
	_cleanup_free_ char *status = nullptr;

	return proc_read(pid, "status", &status) == 0 && number_after(status, "\nKthread:", 10);
}

static int list_numbers(const char *path, bool is_top, struct packer *ret)
{
	_cleanup_dir_ DIR *dir = nullptr;
	const int r = fd_opendir(AT_FDCWD, path, &dir);

	for (const struct dirent *entry; r == 0 && (entry = readdir(dir));) {
		const pid_t pid = (pid_t)number_parse(entry->d_name, 1, INT32_MAX);

		if (pid > 0 &&
		    !(is_top && (pid == getpid() || is_kernel_thread(pid) || is_of_job(pid))))
			pack_u32(ret, (uint32_t)pid);
	}
	return r;
}

static int read_contents(const struct process_query *q, const char *path, struct packer *ret)
{
	const bool is_link = S_ISLNK(process_files[q->file].mode);
	_cleanup_free_ char *text = nullptr;
	_cleanup_fd_ int fd = -1;
	ssize_t len;

	if (q->file == PROCESS_ITSELF)
		return 0;
	if (q->file == PROCESS_THREADS)
		return list_numbers(path, !q->pid, ret);
	text = malloc(PROCESS_CONTENTS_MAX);
	if (!text || (!is_link && (fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)) < 0))
		return -errno;
	len = is_link ? readlink(path, text, PATH_MAX - 1)
		      : fd_read_up_to(fd, text, PROCESS_CONTENTS_MAX);
	if (len < 0)
		return is_link ? -errno : (int)len;
	pack_raw(ret, text, (size_t)len);
	return 0;
}

static struct proc_path path_of(const struct process_query *q)
{
	const char *name = process_files[q->file].name;

	if (!q->pid)
		return (struct proc_path){"/proc"};
	return q->tid ? proc_path((pid_t)q->pid, "task/%u/%s", q->tid, name)
		      : proc_path((pid_t)q->pid, "%s", name);
}

bool processes_answer(const uint8_t *data, size_t len, struct packer *ret)
{
	struct process_answer a = {};
	struct process_query q;
	struct proc_path path;
	struct stat st = {};
	int r = 0;

	if (len != sizeof(q))
		return false;
	memcpy(&q, data, len);
	if (q.file >= PROCESS_FILES || (!q.pid && q.file != PROCESS_THREADS))
		return false;
	path = path_of(&q);
	pack_raw(ret, &a, sizeof(a));
	if (q.pid && is_of_job((pid_t)q.pid))
		r = -ENOENT;
	else if (lstat(path.s, &st) < 0)
		r = -errno;
	else if (q.wants_contents)
		r = read_contents(&q, path.s, ret);
	a = (struct process_answer){(uint32_t)-r, st.st_uid, st.st_gid, (uint32_t)st.st_mtime};
	if (!ret->failed)
		memcpy(ret->data, &a, sizeof(a));
	return true;
}
