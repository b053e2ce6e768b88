/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks statx(2), and then mosix-mfsd; see file_birth.h. */
#include "common/files/file_birth.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "common/fd.h"
#include "common/pack.h"

int64_t file_birth_here(int fd)
{
	struct statx st;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &st) < 0 || !(st.stx_mask & STATX_BTIME))
		return 0;
	return (int64_t)((uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec);
}

int64_t file_birth(int fd)
{
	const int64_t birth = file_birth_here(fd);
	uint8_t bytes[sizeof(birth)];

	if (birth ||
	    getxattr(fd_link(fd).s, FILE_BIRTH_XATTR, bytes, sizeof(bytes)) != sizeof(bytes))
		return birth;
	return (int64_t)le_get64(bytes);
}
