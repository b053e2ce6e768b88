/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the lines "tfd: 5 events: 19 … ino:61af sdev:7" of epoll instances; see polled_files.h. */
#include "ckpt/files/polled_files.h"

#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <linux/magic.h>

#include "ckpt/preload/restore/file_watches.h"
#include "ckpt/process/relayed_name.h"
#include "common/files/mount_point.h"
#include "common/number.h"

#define KERNEL_MINOR_BITS 20

/* A watch outlasts its descriptor's number, which a forked child may use for another file. */
static bool is_watched_file(const struct statx *st, const char *watch)
{
	return number_after(watch, "ino:", 16) == st->stx_ino &&
	       number_after(watch, "sdev:", 16) ==
		       ((uint64_t)st->stx_dev_major << KERNEL_MINOR_BITS | st->stx_dev_minor);
}

/* The files of other nodes lie on FUSE at home too, and so does a relayed file that is watched. */
static bool watches_file_of_home(struct holding *h, const char *watch)
{
	const char *name = holding_name(h);
	struct statfs fs;
	struct statx st;

	return holding_stat(h, &st) && S_ISREG(st.stx_mode) && is_watched_file(&st, watch) &&
	       statfs(holding_link(h).s, &fs) == 0 && fs.f_type == FUSE_SUPER_MAGIC &&
	       !(name && path_is_within(name, "/mfs")) && !holding_is(h, RELAYED_PREFIX);
}

struct holding *polled_files_find(struct holding *instance)
{
	const char *info = holding_info(instance);

	while (info && (info = strstr(info + 1, "\ntfd:"))) {
		struct holding *h = process_find(instance->process, HOLDS_DESCRIPTOR,
						 number_after(info, "tfd:", 10));

		if (h && !file_watch_reports_once((uint32_t)number_after(info, "events:", 16)) &&
		    watches_file_of_home(h, info))
			return h;
	}
	return NULL;
}
