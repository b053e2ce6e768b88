/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A set of signals in 64 bits, as the kernel and our messages have it. */
#ifndef MOSIX_CLI_RUN_USER_SIGNAL_BIT_H
#define MOSIX_CLI_RUN_USER_SIGNAL_BIT_H

#include <stdint.h>

static inline uint64_t signal_bit(int sig)
{
	return UINT64_C(1) << (sig - 1);
}

#endif
