/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loaded into criu when it saves a job: pages that the destination has already are left out when
 * criu asks which ones a process has.
 */
#include "ckpt/hidden.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/pagemap.h"

static const struct hidden *list;
static size_t count;

static void load(void)
{
	const char *path = getenv(HIDDEN_ENV);
	int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	struct stat st;
	void *p;

	if (fd < 0)
		return;
	if (fstat(fd, &st) == 0 && st.st_size) {
		p = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
		if (p != MAP_FAILED) {
			list = p;
			count = (size_t)st.st_size / sizeof(*list);
		}
	}
	close(fd);
}

/* "/proc/PID/pagemap" */
static uint64_t pid_of(int fd)
{
	char link[64], path[256], *p;
	ssize_t n;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	n = readlink(link, path, sizeof(path) - 1);
	if (n < 0)
		return 0;
	path[n] = '\0';
	p = strstr(path, "/pagemap");
	while (p && p > path && p[-1] >= '0' && p[-1] <= '9')
		p--;
	return p ? strtoull(p, NULL, 10) : 0;
}

/* The first hidden range of a process that ends behind @address, or NULL. */
static const struct hidden *next_hidden(uint64_t pid, uint64_t address)
{
	static size_t first, end; /* of the process that was asked for last */
	size_t low, high;

	if (first == end || list[first].pid != pid) {
		for (first = 0; first < count && list[first].pid != pid;)
			first++;
		for (end = first; end < count && list[end].pid == pid;)
			end++;
	}
	low = first;
	high = end;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (list[middle].end > address)
			high = middle;
		else
			low = middle + 1;
	}
	return low < end ? &list[low] : NULL;
}

/* Asks the kernel for the parts between the hidden ranges. */
static int scan_rest(int fd, struct pm_scan_arg *arg, uint64_t pid)
{
	struct page_region *found = (struct page_region *)(uintptr_t)arg->vec;
	uint64_t at = arg->start;
	int n = 0, r;

	while (at < arg->end && (unsigned int)n < arg->vec_len) {
		const struct hidden *h = next_hidden(pid, at);
		struct pm_scan_arg part = *arg;

		if (h && h->start <= at) {
			at = h->end;
			continue;
		}
		part.start = at;
		part.end = h && h->start < arg->end ? h->start : arg->end;
		part.vec = (uintptr_t)&found[n];
		part.vec_len -= (unsigned int)n;
		r = pagemap_scan(fd, &part);
		if (r < 0)
			return r;
		n += r;
		at = part.walk_end;
	}
	arg->walk_end = at < arg->end ? at : arg->end;
	return n;
}

int ioctl(int fd, unsigned long request, ...)
{
	struct pm_scan_arg *arg;
	uint64_t pid;
	va_list ap;

	va_start(ap, request);
	arg = va_arg(ap, struct pm_scan_arg *);
	va_end(ap);
	/* criu also looks for guard pages that way. */
	if (request != PAGEMAP_SCAN || !(arg->category_anyof_mask & PAGE_IS_PRESENT))
		return (int)syscall(SYS_ioctl, fd, request, arg);
	if (!list)
		load();
	pid = count ? pid_of(fd) : 0;
	return pid && next_hidden(pid, 0) ? scan_rest(fd, arg, pid) : pagemap_scan(fd, arg);
}
