/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The layout of a stat shim (stat_shim.h), for C and assembler. Checkpoints and jobs from other
 * nodes hold shims, so the tether must serve this layout for ever.
 */
#ifndef MOSIX_CKPT_FILES_STAT_SHIM_LAYOUT_H
#define MOSIX_CKPT_FILES_STAT_SHIM_LAYOUT_H

#define STAT_SHIM_MAGIC "MOSIX numbers 1\n"
#define STAT_SHIM_TOKEN 16 /* u64 */
#define STAT_SHIM_CODE 32
#define STAT_SHIM_CALL_END 130 /* behind the instruction that makes the call */
#define STAT_SHIM_ADDITION 900 /* release 0.7.0 has zeroes from here to the slots */
#define STAT_SHIM_SLOTS 1024
#define STAT_SHIM_TABLE 4096      /* it is the same for all nodes, and grows until a restore */
#define STAT_SHIM_REPEATS 0x10000 /* a repeat shim; in release 0.9.0, the table goes on */
#define STAT_SHIM_SIZE 0x11000

/*
 * A token has the minor numbers of a node's ordinary and sealed mounts in 20 bits each, or zeroes
 * at home. The magic follows, and the last bit makes the call a question.
 */
#define TOKEN_MINOR_BITS 20
#define TOKEN_MINOR_MASK 0xfffff
#define TOKEN_MAGIC_SHIFT 40
#define TOKEN_MAGIC 0x1d93e7
#define TOKEN_ASKS_BIT 63

/* An entry of the table stands for a key (common/mfs/disk_marks.h). */
#define ENTRY_KEY 0
#define ENTRY_DEVICE 4
#define ENTRY_REAL 8      /* the device without its alias */
#define ENTRY_FLIP 12     /* u16: the bits in which a mark differs from home's number */
#define ENTRY_IS_VALID 14 /* one byte, which is written last; the first 0 ends the table */
#define ENTRY_SIZE 16

/*
 * The stand-in of a kept descriptor (doc/carried.md) has these seconds as its time of access. The
 * shim then asks about the nanoseconds with this bit. Its third argument is the address of the
 * result's inode number, so that the tether can replace that result.
 */
#define KEPT_ATIME_SECONDS (-0x4d534b50)
#define KEY_OF_KEPT 0x40000000
#define KEY_OF_RELAYED 0x20000000 /* in the nanoseconds of a relayed file */
#define KEY_OF_DEVICE 0x10000000  /* those of job/container/device_stand_ins.h */

#define FAR_DEVICE 0x80000000 /* as in file_kernel_dev(): no real major number has this bit */

#endif
