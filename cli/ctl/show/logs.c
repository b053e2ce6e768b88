/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl logs: prints the output file of a detached job, and with --follow what is added to it
 * until the job ends. Home names the file, and this process reads it with the rights of the job's
 * user.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>
#include <linux/magic.h>
#include <linux/openat2.h>

#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/show/commands.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

#define LOOK_USEC 200000
#define JSON_BYTES (64 << 10) /* the end of the output that --json gives */

struct position {
	dev_t dev;
	ino_t inode;
	off_t offset;
};

static int become(uid_t uid)
{
	/* cppcheck-suppress getpwuidCalled ; mosixctl has one thread */
	const struct passwd *account = getpwuid(uid);
	const gid_t gid = account ? account->pw_gid : uid;

	if ((account ? initgroups(account->pw_name, gid) : setgroups(0, NULL)) < 0 ||
	    setegid(gid) < 0 || seteuid(uid) < 0)
		return -errno;
	return 0;
}

/*
 * Opening a named pipe would wake the job, which would then die of SIGPIPE. A path into or through
 * /proc, such as /dev/stdout, would lead to our own descriptors and memory, whatever our IDs are.
 */
static int open_regular(const char *path)
{
	_cleanup_fd_ int found = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_MAGICLINKS);
	struct statfs fs;
	struct stat st;

	if (found < 0)
		return found;
	if (fstat(found, &st) < 0 || fstatfs(found, &fs) < 0)
		return -errno;
	if (fs.f_type == PROC_SUPER_MAGIC)
		return -ELOOP;
	return S_ISREG(st.st_mode) ? fd_reopen(found, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -ESPIPE;
}

/* The user chooses where the path leads, so root must not follow it. */
static int open_output(const Mosix__JobOutput *o)
{
	const bool is_foreign = getuid() == 0 && o->uid != 0;
	int fd = is_foreign ? become(o->uid) : 0;

	if (fd == 0)
		fd = open_regular(o->path);
	if (is_foreign && seteuid(0) < 0)
		_exit(CTL_FAILED);
	return fd;
}

static int print_end_as_json(int fd, off_t size, const char *path, struct err *e)
{
	const off_t first = MAX(size - JSON_BYTES, 0);
	char text[JSON_BYTES + 1];
	const ssize_t n = pread(fd, text, JSON_BYTES, first);

	if (n < 0)
		return err_sys(e, -errno, "cannot read the job's output %s", path);
	for (ssize_t i = 0; i < n; i++)
		if (!text[i])
			text[i] = ' ';
	text[n] = '\0';
	return ctl_json_print(json_pack("{s:o, s:I, s:o}", "file", ctl_json_str(path),
					"skipped_bytes", (json_int_t)first, "text",
					ctl_json_str(text)))
		       ? err_set(e, -EIO, "cannot write the output")
		       : 0;
}

/* Prints the file from @at on, or from its start if it has been replaced or cut. */
static int print_rest(const struct ctl *ctl, const Mosix__JobOutput *o, struct position *at,
		      struct err *e)
{
	_cleanup_fd_ int fd = open_output(o);
	char buffer[1 << 16];
	struct stat st;
	ssize_t n;

	if (fd == -ESPIPE)
		return err_set(e, -EINVAL, "the job's output %s is no regular file", o->path);
	if (fd == -ELOOP)
		return err_set(e, -EINVAL,
			       "the job's output %s leads into /proc, or in a circle; give "
			       "mosix-run -o the name of a file",
			       o->path);
	if (fd < 0 || fstat(fd, &st) < 0)
		return err_sys(e, fd < 0 ? fd : -errno, "cannot read the job's output %s", o->path);
	if (ctl->json)
		return print_end_as_json(fd, st.st_size, o->path, e);
	if (st.st_dev != at->dev || st.st_ino != at->inode || st.st_size < at->offset)
		*at = (struct position){st.st_dev, st.st_ino, 0};
	while ((n = pread(fd, buffer, sizeof(buffer), at->offset)) > 0) {
		const int r = fd_write_full(STDOUT_FILENO, buffer, (size_t)n);

		if (r < 0)
			return err_sys(e, r, "cannot write the output");
		at->offset += n;
	}
	return n < 0 ? err_sys(e, -errno, "cannot read the job's output %s", o->path) : 0;
}

/* The path may lead through /mfs. */
static bool is_null_device(const char *path)
{
	const char *dev = strstr(path, "/dev/null");

	return dev && !strcmp(dev, "/dev/null");
}

/* Returns 1 if more may come, 0 if not, or a negative errno. */
static int print_output(struct ctl *ctl, const Mosix__Reply *m, struct position *at, struct err *e)
{
	const Mosix__JobOutput *o = m->output;
	int r;

	if (ctl->json && (o ? o->is_starting : m->waiting != NULL))
		return err_set(e, -EAGAIN, "job %s has not started yet", ctl->argv[0]);
	if (!o && m->waiting) {
		if (!ctl->follow)
			ctl_warn("job %s waits in the queue", ctl->argv[0]);
		return 1;
	}
	if (!o)
		return err_set(e, -EPROTO, "the job's home has sent an invalid reply");
	if (!o->path)
		return err_set(e, -ENODATA,
			       "job %s has no output file; mosix-run -d -o FILE gives it one",
			       ctl->argv[0]);
	if (is_null_device(o->path))
		return err_set(
			e, -ENODATA,
			"job %s was started with /dev/null as its output; if sbatch submitted it, "
			"read the file of its --output, by default slurm-ID.out",
			ctl->argv[0]);
	r = print_rest(ctl, o, at, e);
	if (r == -ENOENT && o->is_starting)
		return 1;
	return r < 0 ? r : !o->has_ended;
}

static bool is_passing(int error)
{
	return error == -ECONNRESET || error == -EPIPE || error == -EHOSTUNREACH ||
	       error == -ENOENT || error == -ECONNREFUSED;
}

/* --follow outlasts a restart of mosixd and a broken link. */
static int look_again(struct ctl *ctl, const Mosix__Request *q, struct position *at, struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	int r = ctl->chan ? 0 : client_connect(&ctl->chan, e);

	if (r == 0)
		r = client_ask(ctl->chan, q, NULL, NULL, &m, e);
	if (r == 0)
		return print_output(ctl, m, at, e);
	ctl->chan = chan_free(ctl->chan);
	return is_passing(r) ? 1 : r;
}

int ctl_logs(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_EXPLAIN);
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct position at = {0};
	struct err e;
	int r;

	if (ctl->argc != 1)
		return ctl_usage("logs needs one job or process number");
	if (ctl->json && ctl->follow)
		return ctl_usage("logs takes either --json or --follow");
	q.has_only_output = q.only_output = true;
	r = ctl_parse_job(ctl->argv[0], &q);
	if (!r)
		r = ctl_ask(ctl, &q, NULL, NULL, &m);
	if (r)
		return r;
	/* The process may end before the job's last output is read. */
	if (m->output) {
		q.has_pid = q.has_task_index = false;
		q.has_job = true;
		q.job = m->output->job;
	}
	for (r = print_output(ctl, m, &at, &e); r > 0 && ctl->follow;
	     r = look_again(ctl, &q, &at, &e))
		usleep(LOOK_USEC);
	return r < 0 ? ctl_fail(CTL_FAILED, &e) : CTL_OK;
}
