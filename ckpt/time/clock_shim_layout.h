/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The layout of a clock shim (clock_shim.h), for C and assembler. Checkpoints and jobs from other
 * nodes hold shims, so a change needs a new SHIM_MAGIC.
 */
#ifndef MOSIX_CKPT_TIME_CLOCK_SHIM_LAYOUT_H
#define MOSIX_CKPT_TIME_CLOCK_SHIM_LAYOUT_H

#define SHIM_MAGIC "MOSIX clocks 2.\n"
#define SHIM_GENERATION 16 /* u32: rises whenever the table changes */
#define SHIM_COUNT 20      /* u32: offsets in the table */
#define SHIM_TID_PLACE 24  /* u32: where a thread has its ID, counted from %fs; 0 if unknown */
#define SHIM_CODE 32
#define SHIM_SLOTS 512  /* each begins like one patched call, and jumps to the code */
#define SHIM_TABLE 4096 /* of struct clock_offset; a call of 0 ends it, and fork() wipes it */
#define SHIM_SIZE 0x41000

#define OFFSET_CALL 0
#define OFFSET_ARGUMENT 4
#define OFFSET_THREAD 8
#define OFFSET_WORDS 16
#define OFFSET_SIZE 48

#endif
