/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and compares the CPU features of nodes. A program picks its instructions when it first asks
 * the CPU, which it may do on any node. So a job may move only to a node that has the features of
 * all nodes on which it has run.
 *
 * That node may have more registers, or store them differently, if it adapts the job to that
 * (ckpt/state/register_areas.h).
 */
#ifndef MOSIX_CKPT_PROCESS_CPU_FEATURES_H
#define MOSIX_CKPT_PROCESS_CPU_FEATURES_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

#define CPU_FLAGS_MAX 1024
#define CPU_LIST_MAX 320
#define CPU_CLASSES_MAX 32 /* different CPUs that a list of nodes describes */

/* Register sets, as bits of XCR0. */
#define XCR0_SSE UINT64_C(0x3) /* with the x87 unit */
#define XCR0_AVX UINT64_C(0x4)
#define XCR0_MPX UINT64_C(0x18)
#define XCR0_AVX512 UINT64_C(0xe0)
#define XCR0_KEYS UINT64_C(0x200)
#define XCR0_AMX UINT64_C(0x60000)
#define XCR0_APX UINT64_C(0x80000)

/* Ends each message with CAUSE_REGISTERS. */
#define CPU_OWN_KIND "choose a node with the job's kind of CPU"

/* The journal stores these numbers. */
enum cpu_registers {
	CPU_REGISTERS_FIXED,     /* only in stored data: a job whose images do not name their CPU */
	CPU_REGISTERS_ADAPTABLE, /* a node; a job that has known one layout */
	CPU_REGISTERS_ADAPTED,   /* a job that has known several; so may its checkpoints */
};

/* What a node has, or a job needs. */
struct cpu {
	uint64_t xfeatures;  /* XCR0; 0 = no XSAVE */
	uint32_t xsave_size; /* bytes of the XSAVE area; 0 = not known */
	enum cpu_registers registers;
	char **flags; /* sorted, unique; those that /proc/cpuinfo shows have its names */
	size_t flag_count;
};

/* ------------------------------------------------------------------ this node */

/* Returns 0 or -ENOMEM. */
int cpu_read(struct cpu *ret);
void cpu_done(struct cpu *c);
uint64_t cpu_xcr0(void);
uint32_t cpu_xsave_size(void);
/* Returns how many bytes XSAVE needs here for those of the register @sets that this CPU has. */
uint32_t cpu_xsave_size_for(uint64_t sets);
/* True if this CPU puts the register @sets where a CPU does that needs @size bytes for them. */
bool cpu_has_layout(uint64_t sets, uint32_t size);

/* ------------------------------------------------------------------ any node or job */

/* The result borrows the flags. */
struct cpu cpu_of_node(const Mosix__NodeInfo *info);
/* Notes that @job runs on @node from now on. Returns 0, -EPROTO or -ENOMEM. */
int cpu_add_node(struct cpu *job, const struct cpu *node);

/*
 * Returns how many kinds of instructions @from has and @to lacks, and names the first few in @list.
 * Flags must be sorted.
 */
size_t cpu_list_missing(const struct cpu *from, const struct cpu *to, char list[CPU_LIST_MAX]);
/* True if both CPUs save the same registers in the same way, as far as that is known. */
bool cpu_has_same_registers(const struct cpu *a, const struct cpu *b);
/* True if @job has run on a CPU of the same maker as @node, or if its record does not say. */
bool cpu_knows_maker(const struct cpu *job, const struct cpu *node);
/*
 * True if a job that needs @from can continue on @to. If not, @e names the difference; @name is the
 * name of the node @to. Flags must be sorted. Only flags of instructions count.
 */
bool cpu_is_suitable(const struct cpu *from, const struct cpu *to, const char *name, struct err *e);
/* True if jobs can move between these nodes in both directions. */
bool cpu_is_same_kind(const struct cpu *a, const struct cpu *b);

#endif
