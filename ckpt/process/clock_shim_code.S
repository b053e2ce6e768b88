/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The code of a clock shim (clock_shim.h), which the worker copies into the job. It stands for a
 * `syscall` instruction: it changes only %rax, %rcx and %r11, and goes on at the address in %rcx.
 *
 * A move may replace the table between any two instructions. The call is then made again.
 */
#include <cet.h>
#include <asm/errno.h>
#include <asm/unistd.h>

#include "ckpt/process/clock_shim_layout.h"

#define RED_ZONE 128

/* Adds two words of the offset at %r8 to the seconds and their fraction at \at(%rsi). */
.macro add_time at, second
	mov	OFFSET_WORDS + \at(%r8), %rax
	mov	OFFSET_WORDS + \at + 8(%r8), %rcx
	add	\at + 8(%rsi), %rcx
	cmp	$\second, %rcx
	jb	1f
	sub	$\second, %rcx
	inc	%rax
1:	add	%rax, \at(%rsi)
	mov	%rcx, \at + 8(%rsi)
.endm

	.section .rodata
	.globl	clock_shim_code
clock_shim_code:
.Lshim:	.ascii	SHIM_MAGIC
	.org	SHIM_CODE
	lea	-RED_ZONE(%rsp), %rsp
	push	%rcx
	pushfq
	push	%rbx			/* the call */
	push	%rdx			/* its argument, as in the table */
	push	%r8			/* the offset */
	push	%r9			/* the call's result */
	push	%r10			/* the table's generation */
	mov	%eax, %ebx

.Lcall:	mov	.Lshim + SHIM_GENERATION(%rip), %r10d
	mov	%ebx, %eax
	syscall
	mov	%rax, %r9
	mov	%edi, %edx
	cmp	$__NR_times, %ebx
	jne	1f
	test	%rdi, %rdi
	jz	.Ldone
	cmp	$-EFAULT, %rax
	je	.Ldone
	xor	%edx, %edx
	xor	%eax, %eax
1:	test	%rax, %rax
	jnz	.Ldone

	/* %eax is 0 until we have asked for the caller's ID. */
	lea	.Lshim + SHIM_TABLE - OFFSET_SIZE(%rip), %r8
.Lnext:	add	$OFFSET_SIZE, %r8
	cmpl	$0, OFFSET_CALL(%r8)
	je	.Ldone
	cmp	%ebx, OFFSET_CALL(%r8)
	jne	.Lnext
	cmp	%edx, OFFSET_ARGUMENT(%r8)
	jne	.Lnext
	test	%eax, %eax
	jnz	2f
	mov	$__NR_getpid, %eax
	cmpl	$0, OFFSET_OF_THREAD(%r8)
	je	1f
	mov	$__NR_gettid, %eax
1:	syscall
2:	cmp	%eax, OFFSET_OWNER(%r8)
	jne	.Lnext

	cmp	$__NR_getrusage, %ebx
	je	.Lusage
	cmp	$__NR_times, %ebx
	je	.Ltimes
	add_time 0, 1000000000
	jmp	.Ldone
.Lusage:
	add_time 0, 1000000
	add_time 16, 1000000
	jmp	.Ldone
.Ltimes:
	.irp	at, 0, 8, 16, 24
	mov	OFFSET_WORDS + \at(%r8), %rax
	add	%rax, \at(%rdi)
	.endr

.Ldone:	cmp	.Lshim + SHIM_GENERATION(%rip), %r10d
	jne	.Lcall
	mov	%r9, %rax
	pop	%r10
	pop	%r9
	pop	%r8
	pop	%rdx
	pop	%rbx
	popfq
	pop	%rcx
	lea	RED_ZONE(%rsp), %rsp
	notrack jmp *%rcx
	.org	SHIM_SLOTS

	.section .note.GNU-stack, "", @progbits
