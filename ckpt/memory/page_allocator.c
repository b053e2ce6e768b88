/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the child a file and a range for each fallocate(2); see page_allocator.h. */
#include "ckpt/memory/page_allocator.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

struct page_allocator {
	int sk;
	pid_t pid;
};

struct request {
	off_t offset, len;
};

static void serve(int sk)
{
	struct request q;
	int fd;

	/* The child works for a job, so it must not inherit the guest's protection. */
	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "1000");
	while (unix_receive_fd(sk, &q, sizeof(q), &fd, 0) == sizeof(q)) {
		const int r =
			TEMP_FAILURE_RETRY(fallocate(fd, 0, q.offset, q.len)) < 0 ? -errno : 0;

		fd_close(fd);
		(void)send(sk, &r, sizeof(r), MSG_NOSIGNAL);
	}
	_exit(0);
}

int page_allocator_new(struct page_allocator **ret, const char *cgroup)
{
	struct child_setup setup = {.cgroup = cgroup, .name = "mosix-pages", .close_fds = true};
	_cleanup_free_ struct page_allocator *a = malloc(sizeof(*a));
	int sk[2];

	if (!a || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	setup.keep[0] = sk[1];
	*a = (struct page_allocator){sk[0], child_fork(&setup, NULL)};
	if (a->pid == 0)
		serve(sk[1]);
	close(sk[1]);
	if (a->pid < 0) {
		close(a->sk);
		return a->pid;
	}
	*ret = steal_ptr(a);
	return 0;
}

int page_allocator_fill(struct page_allocator *a, int fd, uint64_t offset, size_t len)
{
	const struct request q = {(off_t)offset, (off_t)len};
	int result;

	/* The kernel may kill the child if the cgroup runs out of memory. */
	if (unix_send_fd(a->sk, &q, sizeof(q), fd, 0) < 0 ||
	    fd_read_full(a->sk, &result, sizeof(result)) < 0)
		return -ENOSPC;
	return result == -ENOMEM ? -ENOSPC : result;
}

struct page_allocator *page_allocator_free(struct page_allocator *a)
{
	if (!a)
		return NULL;
	shutdown(a->sk, SHUT_RDWR);
	close(a->sk);
	(void)child_wait(a->pid);
	free(a);
	return NULL;
}
