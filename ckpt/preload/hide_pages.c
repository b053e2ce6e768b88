/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu and tar when they save a job. When they ask which pages a process or a file
 * has, this library hides the pages that the destination already has (ckpt/criu/hidden_pages.h).
 * A program that asks in another way saves those pages too, which only costs time. The library also
 * keeps criu from writing into a process until the worker has finished reading the job's memory.
 */
#include "ckpt/preload/hide_pages.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/hidden_file.h"
#include "ckpt/process/pagemap.h"
#include "common/number.h"

#define NAME_SIZE 256

static pid_t init; /* the first process that criu has written to */
static bool loaded;
static const struct hidden_range *list;
static size_t count;

static void map_list(int fd)
{
	struct stat st;
	void *p;

	if (syscall(SYS_fstat, fd, &st) < 0 || !st.st_size)
		return;
	p = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (p == MAP_FAILED)
		return;
	list = p;
	count = (size_t)st.st_size / sizeof(*list);
}

/* Reads the list if it is complete. With @wait, first waits until the worker has completed or
 * cancelled it, or has died. */
static void load_list(bool wait)
{
	const char *path = loaded ? NULL : getenv(HIDDEN_ENV);
	const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	int seals;

	loaded = !path;
	if (fd < 0)
		return;
	while (wait && flock(fd, LOCK_SH) < 0 && errno == EINTR)
		;
	seals = fcntl(fd, F_GET_SEALS);
	loaded = seals > 0 && seals & F_SEAL_GROW;
	if (loaded)
		map_list(fd);
	close(fd);
}

void hide_pages_load(void)
{
	load_list(true);
}

/* Writes the descriptor's path to @ret, cut if necessary, or "". tar's library lacks fd_link(). */
static void read_fd_path(int fd, char ret[NAME_SIZE])
{
	char link[32];
	ssize_t n;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	n = readlink(link, ret, NAME_SIZE - 1);
	ret[n < 0 ? 0 : n] = '\0';
}

/* Returns the first hidden range of @owner that ends after @position, or NULL. */
static const struct hidden_range *next_hidden(struct hidden_owner owner, uint64_t position)
{
	const struct hidden_range wanted = {.owner = owner, .end = position};
	size_t low = 0, high = count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (hidden_compare(&list[middle], &wanted) > 0)
			high = middle;
		else
			low = middle + 1;
	}
	return low < count && hidden_is_same(list[low].owner, owner) ? &list[low] : NULL;
}

/* ------------------------------------------------------------------ processes */

/* True if @fd is the "/proc/PID/pagemap" of a process with hidden pages. */
static bool find_process(int fd, struct hidden_owner *ret)
{
	char path[NAME_SIZE], *p;

	load_list(false);
	if (!count)
		return false;
	read_fd_path(fd, path);
	p = strstr(path, "/pagemap");
	while (p && p > path && p[-1] >= '0' && p[-1] <= '9')
		p--;
	*ret = hidden_process(p ? (pid_t)number_after(p, "", 10) : 0);
	return next_hidden(*ret, 0);
}

/* Runs PAGEMAP_SCAN on the parts between the hidden ranges. */
static int scan_unhidden(int fd, struct pm_scan_arg *arg, struct hidden_owner process)
{
	struct page_region *found = (struct page_region *)(uintptr_t)arg->vec;
	uint64_t at = arg->start;
	int n = 0, r;

	while (at < arg->end && (unsigned int)n < arg->vec_len) {
		const struct hidden_range *h = next_hidden(process, at);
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
	struct hidden_owner process;
	va_list ap;

	va_start(ap, request);
	arg = va_arg(ap, struct pm_scan_arg *);
	va_end(ap);
	if (request != PAGEMAP_SCAN ||
	    !(arg->category_anyof_mask & PAGE_IS_PRESENT || arg->category_mask == GUARD_PAGES))
		return (int)syscall(SYS_ioctl, fd, request, arg);
	/* A hidden page is no guard page. criu would wait for the list next anyway. */
	if (init && arg->category_mask == GUARD_PAGES)
		load_list(true);
	return find_process(fd, &process) ? scan_unhidden(fd, arg, process) : pagemap_scan(fd, arg);
}

/* The first process is exempt: it is the job's init, whose memory is not pre-copied. */
bool hide_pages_may_write(pid_t pid)
{
	if (!init)
		init = pid;
	if (pid != init)
		load_list(true);
	return pid == init || loaded;
}

/* ------------------------------------------------------------------ files */

/* True if the file has hidden pages. */
static bool find_file(int fd, struct hidden_owner *ret)
{
	char name[NAME_SIZE];
	struct stat st;

	load_list(true);
	if (!count || syscall(SYS_fstat, fd, &st) < 0)
		return false;
	read_fd_path(fd, name);
	*ret = hidden_file(st.st_dev, st.st_ino, name);
	return next_hidden(*ret, 0);
}

static off_t raw_lseek(int fd, off_t offset, int whence)
{
	return syscall(SYS_lseek, fd, offset, whence);
}

static off_t seek_data(int fd, off_t offset, struct hidden_owner file)
{
	for (;;) {
		const off_t data = raw_lseek(fd, offset, SEEK_DATA);
		const struct hidden_range *h = data < 0 ? NULL : next_hidden(file, (uint64_t)data);

		if (!h || (off_t)h->start > data)
			return data;
		offset = (off_t)h->end;
	}
}

static off_t seek_hole(int fd, off_t offset, struct hidden_owner file)
{
	const off_t hole = raw_lseek(fd, offset, SEEK_HOLE);
	const struct hidden_range *h = hole < 0 ? NULL : next_hidden(file, (uint64_t)offset);

	if (!h || (off_t)h->start >= hole)
		return hole;
	return raw_lseek(fd, (off_t)h->start > offset ? (off_t)h->start : offset, SEEK_SET);
}

/* Like lseek(), but makes hidden pages look like holes. */
static off_t seek_unhidden(int fd, off_t offset, int whence)
{
	struct hidden_owner file;

	if ((whence != SEEK_DATA && whence != SEEK_HOLE) || !find_file(fd, &file))
		return raw_lseek(fd, offset, whence);
	return whence == SEEK_DATA ? seek_data(fd, offset, file) : seek_hole(fd, offset, file);
}

/*
 * The build maps lseek() and fstat() to their large-file names, which criu calls. tar calls the
 * plain names.
 */
off_t plain_lseek(int fd, off_t offset, int whence) __asm__("lseek");
int plain_fstat(int fd, struct stat *ret) __asm__("fstat");

off64_t lseek64(int fd, off64_t offset, int whence)
{
	return seek_unhidden(fd, offset, whence);
}

off_t plain_lseek(int fd, off_t offset, int whence)
{
	return seek_unhidden(fd, offset, whence);
}

/*
 * Reports one block for a file with hidden pages. tar looks for holes only in a file that has too
 * few blocks for its size; with no blocks at all, it would take the whole file for a hole.
 */
int plain_fstat(int fd, struct stat *ret)
{
	const int r = (int)syscall(SYS_fstat, fd, ret);
	struct hidden_owner file;

	if (r == 0 && find_file(fd, &file))
		ret->st_blocks = 1;
	return r;
}
