/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects BPF instructions, and gives them to the kernel; see bpf_program.h. */
#include "job/container/bpf_program.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

void bpf_emit(struct bpf_program *p, int code, uint8_t dst, uint8_t src, int offset, int32_t value)
{
	if (p->count < BPF_PROGRAM_MAX)
		/* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): count starts at 0 */
		p->list[p->count] = (struct bpf_insn){(uint8_t)code, dst & 15u, src & 15u,
						      (int16_t)offset, value};
	p->count++;
}

void bpf_end_part(struct bpf_program *p)
{
	for (int i = 0; i < p->count && i < BPF_PROGRAM_MAX; i++)
		if (p->list[i].off == TO_END)
			p->list[i].off = (int16_t)(p->count - i - 1);
}

int bpf_load(struct bpf_program *p, int32_t result, enum bpf_prog_type type, uint32_t hook)
{
	union bpf_attr a;
	int fd;

	bpf_end_part(p);
	SET(p, 0, result);
	bpf_emit(p, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
	if (p->count > BPF_PROGRAM_MAX)
		return -E2BIG;
	memset(&a, 0, sizeof(a));
	a.prog_type = type;
	a.expected_attach_type = hook;
	a.insns = (uintptr_t)p->list;
	a.insn_cnt = (uint32_t)p->count;
	a.license = (uintptr_t)"GPL";
	fd = (int)syscall(SYS_bpf, BPF_PROG_LOAD, &a, sizeof(a));
	return fd < 0 ? -errno : fd;
}
