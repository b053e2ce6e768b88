/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and compares the CPU features of nodes, for mosixd and `mosixctl check`. A program picks
 * its instructions when it starts, so it may move only to a node that has all of them.
 *
 * That node must not have more registers either. At the start, ld.so measures the area in which the
 * instruction XSAVE stores them, and it reserves that much stack whenever it binds a function. A
 * CPU with a larger area writes past the end. MOSIX calls both kinds of node unsuitable.
 */
#ifndef MOSIX_CKPT_PROCESS_CPU_FEATURES_H
#define MOSIX_CKPT_PROCESS_CPU_FEATURES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define CPU_FLAGS_MAX 1024
#define CPU_LIST_MAX 320

struct cpu {
	uint64_t xfeatures;  /* XCR0; 0 = no XSAVE, or not x86 */
	uint32_t xsave_size; /* bytes of the XSAVE area; 0 = not known */
	char **flags;        /* as in /proc/cpuinfo, sorted, unique */
	size_t flag_count;
};

/* Reads this node's features. Returns 0 or a negative errno. */
int cpu_read(struct cpu *ret);
void cpu_done(struct cpu *c);
uint64_t cpu_xcr0(void);

/*
 * Parses the text of /proc/cpuinfo and keeps the flags that all processors have. Returns 0,
 * -EBADMSG or -ENOMEM.
 */
int cpu_parse(struct cpu *ret, const char *cpuinfo);

/*
 * Returns how many kinds of instructions @from has and @to lacks, and names the first few in @list.
 * Flags must be sorted.
 */
size_t cpu_list_missing(const struct cpu *from, const struct cpu *to, char list[CPU_LIST_MAX]);
/* True if both CPUs save the same registers in the same way, as far as that is known. */
bool cpu_has_same_registers(const struct cpu *a, const struct cpu *b);
/*
 * True if a program that started on @from can continue on @to. If not, @e names the difference;
 * @name is the name of the node @to. Flags must be sorted. Only flags of instructions count.
 */
bool cpu_is_suitable(const struct cpu *from, const struct cpu *to, const char *name, struct err *e);

#endif
