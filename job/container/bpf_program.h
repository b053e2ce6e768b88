/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Assembles and loads our small BPF programs. Most consist of a job's addresses and ports, so
 * they are written anew for each job. The macros work on register 0 unless they name another.
 */
#ifndef MOSIX_JOB_CONTAINER_BPF_PROGRAM_H
#define MOSIX_JOB_CONTAINER_BPF_PROGRAM_H

#include <stdint.h>
#include <linux/bpf.h>

#define BPF_PROGRAM_MAX 640
#define TO_END INT16_MAX /* stands for the distance of a jump to the next bpf_end_part() */

/* Starts zeroed. */
struct bpf_program {
	struct bpf_insn list[BPF_PROGRAM_MAX];
	int count; /* may exceed the list; the program then does not load */
};

void bpf_emit(struct bpf_program *p, int code, uint8_t dst, uint8_t src, int offset, int32_t value);
void bpf_end_part(struct bpf_program *p);
/* Ends @p with the return value @result. Returns the program's descriptor, or a negative errno. */
int bpf_load(struct bpf_program *p, int32_t result, enum bpf_prog_type type, uint32_t hook);

#define SET(p, dst, value) bpf_emit(p, BPF_ALU64 | BPF_MOV | BPF_K, dst, 0, 0, value)
#define COPY(p, dst, src) bpf_emit(p, BPF_ALU64 | BPF_MOV | BPF_X, dst, src, 0, 0)
#define ADD(p, dst, value) bpf_emit(p, BPF_ALU64 | BPF_ADD | BPF_K, dst, 0, 0, value)
#define JUMP_IF(p, test, value, skip) bpf_emit(p, BPF_JMP32 | (test) | BPF_K, 0, 0, skip, value)
#define JUMP_IF_NULL(p, skip) bpf_emit(p, BPF_JMP | BPF_JEQ | BPF_K, 0, 0, skip, 0)
#define JUMP(p, skip) bpf_emit(p, BPF_JMP | BPF_JA, 0, 0, skip, 0)
#define CALL(p, function) bpf_emit(p, BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_##function)

#endif
