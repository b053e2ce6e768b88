/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clears O_APPEND before a seek; see seeks.h. */
#include "job/guest/tether/seeks.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "job/init/init.h"

bool seek_is_call(int number)
{
	return number == SYS_lseek || number == SYS_pwrite64 || number == SYS_pwritev ||
	       number == SYS_pwritev2;
}

/* Programs seek to where they are, or to the end, only to learn something. */
static bool names_other_offset(const struct held_call *call, int fd)
{
	const off_t offset = (off_t)call->args[call->number == SYS_lseek ? 1 : 3];
	struct stat st;

	if (call->number != SYS_lseek)
		return offset >= 0;
	if ((int)call->args[2] != SEEK_SET)
		return offset;
	return offset != lseek(fd, 0, SEEK_CUR) || (fstat(fd, &st) == 0 && offset > st.st_size);
}

bool seek_prepare(const struct held_call *call)
{
	_cleanup_fd_ int fd = tasks_copy_thread_fd(call->tid, (int)call->args[0]);
	const int flags = fcntl(fd, F_GETFL);
	char none;

	/* lseek() would wait for another thread's write to a relayed file. */
	if (flags < 0 || (pread(fd, &none, 0, 0) < 0 && errno == ESPIPE))
		return false;
	if (flags & INIT_APPENDS_UNTIL_SEEK && names_other_offset(call, fd))
		(void)fcntl(fd, F_SETFL, flags & ~O_APPEND);
	return true;
}
