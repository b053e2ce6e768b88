/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves the user's offset with lseek() alone; see shared_offset.h. */
#include "cli/run/user/shared_offset.h"

#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

bool shared_offset_follow(struct shared_offset *s, int fd, off_t offset)
{
	/* A job that still stands where it has asked has not made its last call. */
	const off_t end = offset == s->asked && offset != s->followed ? s->told : offset;
	const off_t before = s->followed;

	s->followed = end;
	return end == before || (lseek(fd, 0, SEEK_CUR) == before && lseek(fd, end, SEEK_SET) >= 0);
}

/* One relative seek is as indivisible as a read, and tells where it has begun. */
off_t shared_offset_claim(struct shared_offset *s, int fd, off_t offset, int whence,
			  uint64_t argument)
{
	const bool reads = whence == SHARED_OFFSET_READS;
	off_t step = (off_t)argument, end;
	struct stat st = {};

	s->asked = offset;
	s->told = lseek(fd, 0, SEEK_CUR);
	if (reads) {
		(void)fstat(fd, &st);
		step = (off_t)MIN(argument, (uint64_t)MAX(st.st_size - s->told, 0));
		whence = SEEK_CUR;
	}
	end = lseek(fd, step, whence);
	if (end >= 0 && whence == SEEK_CUR)
		s->told = end - step;
	/* Another reader has come first, and has left less. */
	if (reads && end > st.st_size) {
		step = MIN(end - st.st_size, step);
		lseek(fd, -step, SEEK_CUR);
		end -= step;
	}
	s->followed = end < 0 ? s->told : end;
	return s->told;
}
