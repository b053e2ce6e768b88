/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A wrapper for the PAGEMAP_SCAN ioctl that works around a Linux bug: when a scan finds more than
 * 512 regions and reaches its end, the kernel leaves walk_end just after the 512th. A scan that
 * resumed there would find regions twice.
 */
#ifndef MOSIX_CKPT_PROCESS_PAGEMAP_H
#define MOSIX_CKPT_PROCESS_PAGEMAP_H

#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/fs.h>

#define GUARD_PAGES (1u << 8) /* PAGE_IS_GUARD of Linux 6.15 */

/*
 * Returns the number of regions, or -1 with errno set. Avoids libc's ioctl(), which
 * ckpt/preload/hide_pages.c replaces.
 */
static inline int pagemap_scan(int pagemap, struct pm_scan_arg *arg)
{
	const struct page_region *found = (struct page_region *)(uintptr_t)arg->vec;
	const int n = (int)syscall(SYS_ioctl, pagemap, PAGEMAP_SCAN, arg);

	if (n > 0 && arg->walk_end < found[n - 1].end)
		arg->walk_end = found[n - 1].end;
	return n;
}

#endif
