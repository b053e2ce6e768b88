/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads facts about one process from /proc, for the daemon, guests and workers. Functions return 0
 * or a negative errno unless their comment says otherwise; -ESRCH means that the process is gone.
 */
#ifndef MOSIX_COMMON_SYSTEM_PROC_H
#define MOSIX_COMMON_SYSTEM_PROC_H

#include <dirent.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/types.h>

/* /proc appends this to the name of a file that has lost that name. */
#define PROC_DELETED " (deleted)"

struct proc_stat {
	char state; /* as in /proc/PID/stat: R, S, T, Z, … */
	pid_t parent;
	uint64_t faults;   /* major page faults */
	uint64_t start;    /* clock ticks since boot; with the pid, identifies the process */
	uint64_t stack;    /* the address of its argc */
	int cpu;           /* the CPU that it runs on, or last ran on */
	bool has_terminal; /* a controlling one */
	bool has_reaped;   /* a child that had run */
	bool is_fork;      /* it has not executed a program since its fork() */
	uint64_t user_ticks, system_ticks, children_user_ticks, children_system_ticks;
};

struct proc_path {
	char s[128];
};

/*
 * Returns "/proc/@pid/" and the formatted rest, as in `open(proc_path(pid, "fd/%d", fd).s, …)`. A
 * path that is too long becomes "", which names no file.
 */
struct proc_path proc_path(pid_t pid, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Makes all these functions use the short @path, which must last, in place of "/proc". */
void proc_use_directory(const char *path);

/* Reads /proc/PID/@name, of at most 64 KiB. The caller frees *@ret. */
int proc_read(pid_t pid, const char *name, char **ret);
/* Returns the number behind @label in the fdinfo of a descriptor, or 0. */
uint64_t proc_fd_number(pid_t pid, int fd, const char *label, int base);
/* Opens /proc/PID/@name for reading, and returns the descriptor. */
int proc_open(pid_t pid, const char *name);
/* This waits while the process is in execve(), as do its links in /proc. The file status does not.
 */
int proc_stat(pid_t pid, struct proc_stat *ret);
/* The same with the times and faults of one thread. */
int proc_thread_stat(pid_t tid, struct proc_stat *ret);
/* These two read the file status. */
int proc_parent(pid_t pid, pid_t *ret);
bool proc_is_stopped(pid_t pid);
/* Gets the real uid. */
int proc_uid(pid_t pid, uid_t *ret);
/* Gets the file-system uid and gid. */
int proc_fs_ids(pid_t pid, uid_t *ret_uid, gid_t *ret_gid);
/* Gets the supplementary groups and returns their number, or -E2BIG if there are more than @max. */
int proc_groups(pid_t pid, gid_t *ret, int max);
/* Gets the pid in the process's own (innermost) pid namespace. */
int proc_ns_pid(pid_t pid, pid_t *ret);
/* Visits the children of one thread until @visit returns other than 0, and returns that. */
int proc_each_child(pid_t tid, int (*visit)(void *arg, pid_t child), void *arg);
/* Returns a child of one thread, 0 if it has none, or a negative errno. */
pid_t proc_first_child(pid_t tid);
/* Returns the length of a file's @name, as /proc shows it, without PROC_DELETED. */
size_t proc_name_length(const char *name);

/* A walk over the descriptors of a process. It starts zeroed and ends with proc_fds_done(). */
struct proc_fds {
	DIR *stream;
	int dir;          /* /proc/PID/fd */
	int number;       /* the current descriptor */
	const char *name; /* its link in @dir */
};

int proc_fds_open(struct proc_fds *f, pid_t pid);
/* Advances to the next descriptor. Returns false at the end, or if proc_fds_open() has failed. */
bool proc_fds_next(struct proc_fds *f);
/* True if the current link reads @target, such as "pipe:[7]", of less than 64 bytes. */
bool proc_fds_is(const struct proc_fds *f, const char *target);
void proc_fds_done(struct proc_fds *f);

/* Reads the resource limits. prlimit() would need CAP_SYS_RESOURCE, which root may lack. */
int proc_limits(pid_t pid, struct rlimit ret[RLIM_NLIMITS]);

#endif
