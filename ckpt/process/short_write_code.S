/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The code that goes on with a short write (short_writes.h), which is copied into the job. %rsp
 * points to a struct frame of short_writes.c.
 *
 * Any handler ends a write that has made progress, but SA_RESTART restarts one that has not. So the
 * code first waits in poll(). If that finds nothing or more than was asked for, or after an error,
 * it returns the count so far.
 */
#include <cet.h>
#include <asm/unistd.h>

#define FD 0
#define EVENTS 4
#define REVENTS 6
#define NR 8
#define PIECE 16
#define PIECE_SIZE 24
#define NEXT 32
#define END 40
#define WRITTEN 48
#define RDX 72
#define MESSAGE 120

	.section .rodata
	.globl	short_write_code, short_write_call_end, short_write_code_end
short_write_code:
	syscall
	movzwl	REVENTS(%rsp), %ecx
	dec	%ecx
	cmp	EVENTS(%rsp), %cx
	jae	.Ldone

.Lpiece:
	mov	NR(%rsp), %eax
	mov	FD(%rsp), %edi
	mov	PIECE(%rsp), %rsi
	mov	PIECE_SIZE(%rsp), %rdx
	cmp	$__NR_writev, %eax
	jne	1f
	lea	PIECE(%rsp), %rsi
	mov	$1, %edx
1:	cmp	$__NR_sendmsg, %eax
	jne	2f
	lea	MESSAGE(%rsp), %rsi
	mov	RDX(%rsp), %edx
2:	syscall
short_write_call_end:
	test	%rax, %rax
	js	.Ldone
	add	%rax, WRITTEN(%rsp)
	cmp	%rax, PIECE_SIZE(%rsp)
	jne	.Ldone
	mov	NEXT(%rsp), %rcx
	cmp	%rcx, END(%rsp)
	je	.Ldone
	addq	$16, NEXT(%rsp)
	mov	(%rcx), %rax
	mov	%rax, PIECE(%rsp)
	mov	8(%rcx), %rax
	mov	%rax, PIECE_SIZE(%rsp)
	jmp	.Lpiece

.Ldone:	add	$WRITTEN, %rsp
	.irp	register, rax, rdi, rsi, rdx, r10, r8, r9, rcx, rsp
	pop	%\register
	.endr
	notrack jmp *%rcx
short_write_code_end:

	.section .note.GNU-stack, "", @progbits
