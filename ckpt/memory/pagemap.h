/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * PAGEMAP_SCAN, without a fault of Linux: when the kernel finds more than 512 regions and reaches
 * the end, it leaves walk_end behind the 512th. A scan that goes on from there finds regions twice.
 */
#ifndef MOSIX_CKPT_MEMORY_PAGEMAP_H
#define MOSIX_CKPT_MEMORY_PAGEMAP_H

#include <linux/fs.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Returns the number of regions, or -1 with errno. Avoids ioctl(), which ckpt/preload/hide_pages.c
 * replaces.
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
