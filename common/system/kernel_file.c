/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads small files of procfs, sysfs and cgroupfs; see kernel_file.h. */
#include "common/system/kernel_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

bool kernel_file_read(const char *dir, const char *name, char *buf, unsigned int size)
{
	char path[PATH_MAX];
	_cleanup_fd_ int fd = -1;
	ssize_t n;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	n = pread(fd, buf, size - 1, 0);
	if (n < 0)
		return false;
	buf[n] = '\0';
	return true;
}

bool kernel_file_value(const char *text, const char *key, uint64_t *ret)
{
	size_t len = strlen(key);

	for (const char *p = text; p; p = strchr(p, '\n') ? strchr(p, '\n') + 1 : NULL)
		if (strncmp(p, key, len) == 0 && p[len] == ' ')
			return sscanf(p + len, "%" SCNu64, ret) == 1;
	return false;
}

uint64_t kernel_file_number(const char *text, const char *key)
{
	uint64_t n;

	return kernel_file_value(text, key, &n) ? n : 0;
}
