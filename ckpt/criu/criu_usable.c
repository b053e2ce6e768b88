/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks criu for its version, and knows which versions of criu and Linux work together. See
 * criu_usable.h.
 */
#include "ckpt/criu/criu_usable.h"

#include <errno.h>
#include <stdio.h>

#include "ckpt/criu/criu_rpc.h"
#include "common/cleanup.h"

#define KERNEL_MIN 60700u  /* PAGEMAP_SCAN, statx of mount ids */
#define CRIU_DEBIAN 40100u /* the criu of Debian 13 */
/* Raise this only when the whole campaign has passed with a newer criu. */
#define CRIU_TESTED 40200u

const char *const criu_paths[CRIU_PATH_COUNT] = {"/usr/local/sbin/criu", "/usr/sbin/criu",
						 "/usr/bin/criu", "/sbin/criu"};

/* Returns the oldest criu that works with a kernel. */
static uint32_t needed_version(uint32_t kernel)
{
	if (kernel >= 61600)
		return 40200; /* older ones cannot dump INET sockets */
	return kernel >= 61300 ? 40100 : 40000;
}

int criu_version(uint32_t *ret)
{
	static const struct criu_spawn plain = {.die_with_parent = true};
	_cleanup_(criu_freep) struct criu *c = NULL;
	int r;

	r = criu_spawn(&c, &plain, NULL);
	if (r < 0)
		return r;
	r = criu_ask_version(c, ret, 10000);
	return r == -ECONNRESET ? -ENOENT : r;
}

static int parse_kernel_version(const char *kernel, uint32_t *ret)
{
	unsigned int major, minor;

	if (sscanf(kernel, "%u.%u", &major, &minor) != 2 || major > 1000 || minor > 99)
		return -EINVAL;
	*ret = major * 10000 + minor * 100;
	return 0;
}

/* Parts of the advice "criu 4.2 or later (…)". WHERE is added if Debian 13's criu is too old. */
#define NEEDED_VERSION "criu %u.%u or later%s."
#define WHERE " (the package criu of Debian 14, if this is Debian 13)"

int criu_check_tested(uint32_t version, struct err *e)
{
	if (version / 100 <= CRIU_TESTED / 100)
		return 0;
	return err_because(e, -ENOTSUP, CAUSE_UNTESTED_CRIU,
			   "Jobs cannot move here: criu %u.%u.%u is newer than those that "
			   "this MOSIX was tested with, and might damage them; upgrade MOSIX, or "
			   "install criu %u.%u as %s.",
			   version / 10000, version / 100 % 100, version % 100, CRIU_TESTED / 10000,
			   CRIU_TESTED / 100 % 100, criu_paths[0]);
}

int criu_usable(const char *kernel, uint32_t version, struct err *e)
{
	uint32_t k, need;

	if (parse_kernel_version(kernel, &k) < 0)
		return err_because(e, -ENOTSUP, CAUSE_KERNEL,
				   "Cannot parse the kernel version \"%s\".", kernel);
	if (k < KERNEL_MIN)
		return err_because(
			e, -ENOTSUP, CAUSE_KERNEL,
			"Jobs cannot move here: Linux %s is too old, install 6.7 or later.",
			kernel);
	need = needed_version(k);
	if (!version)
		return err_set(e, -ENOTSUP,
			       "Jobs cannot move here: criu does not run; install " NEEDED_VERSION,
			       need / 10000, need / 100 % 100, need > CRIU_DEBIAN ? WHERE : "");
	if (version < need)
		return err_set(e, -ENOTSUP,
			       "Jobs cannot move here: criu %u.%u.%u does not work with Linux %s; "
			       "install " NEEDED_VERSION,
			       version / 10000, version / 100 % 100, version % 100, kernel,
			       need / 10000, need / 100 % 100, need > CRIU_DEBIAN ? WHERE : "");
	return criu_check_tested(version, e);
}
