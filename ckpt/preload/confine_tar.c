/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into tar when it packs or unpacks the job's /dev/shm: gives it the rights of the job's
 * user, and only then takes it to that directory. A tar that has not loaded this library therefore
 * never gets there.
 */
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/hide_pages.h"
#include "ckpt/preload/identity.h"

/* A tar that takes itself for root would not make read-only directories writable for a while. */
uid_t geteuid(void)
{
	const struct briefing_file *b = briefed_file();

	return b ? b->uid : (uid_t)syscall(SYS_geteuid);
}

__attribute__((constructor)) static void confine_tar(void)
{
	const struct briefing_file *b = briefed_file();
	/*
	 * The user may have taken their own permission to read a file. The capability reaches no
	 * further than the directory: it is a mount of its own, on which links are not followed.
	 */
	const uint32_t keep = b && b->task == BRIEFING_DUMP ? 1u << CAP_DAC_READ_SEARCH : 0;

	if (!b)
		return;
	hide_pages_load();
	if ((b->uid && identity_become_user(b, keep) < 0) || fchdir(BRIEFING_TAR_DIRECTORY) < 0)
		_exit(127);
	briefed_report(BRIEFING_TAR);
}
