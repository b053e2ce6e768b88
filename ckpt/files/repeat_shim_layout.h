/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The layout of a repeat shim (repeat_shim.h), for C and assembler. A shim is written once, with
 * its rules, and never read again. So a later release may change all of this.
 */
#ifndef MOSIX_CKPT_FILES_REPEAT_SHIM_LAYOUT_H
#define MOSIX_CKPT_FILES_REPEAT_SHIM_LAYOUT_H

#define REPEAT_SHIM_NEXT 16   /* u64: the code that gets all other calls of a site */
#define REPEAT_SHIM_BRIDGE 24 /* u64: glibc's bridge */
#define REPEAT_SHIM_CODE 32
#define REPEAT_SHIM_BRIDGE_CODE 208
#define REPEAT_SHIM_RULES 320
#define REPEAT_SHIM_SLOTS 1152
#define REPEAT_SHIM_SIZE 4096

/* A rule begins with the number of its call. */
#define RULE_MASK 4
#define RULE_VALUE 8
#define RULE_ARGUMENT 10
#define RULE_SIZE 12

#endif
