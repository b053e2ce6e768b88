/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements requests.h. */
#include "mfsfuse/client/base/requests.h"

#include <linux/fuse.h>

static thread_local uint64_t unique;

uint64_t request_number(void)
{
	return unique & ~FUSE_UNIQUE_RESEND;
}

bool request_is_resent(void)
{
	return unique & FUSE_UNIQUE_RESEND;
}

uint64_t request_context(void)
{
	return unique;
}

void request_adopt(uint64_t context)
{
	unique = context;
}
