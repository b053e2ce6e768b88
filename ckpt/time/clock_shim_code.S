/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The code of a clock shim (clock_shim.h), which the worker copies into the job. It stands for a
 * `syscall` instruction: it changes only %rax, %rcx and %r11, and goes on at the address in %rcx.
 *
 * It makes no further system call, because the program's seccomp filter might kill it for that.
 * A move may replace the table between any two instructions. The call is then made again.
 */
#include <cet.h>
#include <asm/errno.h>
#include <asm/unistd.h>

#include "ckpt/time/clock_shim_layout.h"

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

	lea	.Lshim + SHIM_TABLE - OFFSET_SIZE(%rip), %r8
.Lnext:	add	$OFFSET_SIZE, %r8
	cmpl	$0, OFFSET_CALL(%r8)
	je	.Ldone
	cmp	%ebx, OFFSET_CALL(%r8)
	jne	.Lnext
	cmp	%edx, OFFSET_ARGUMENT(%r8)
	jne	.Lnext
	mov	OFFSET_THREAD(%r8), %eax
	test	%eax, %eax
	jz	1f
	mov	.Lshim + SHIM_TID_PLACE(%rip), %ecx
	jrcxz	.Lnext
	cmp	%eax, %fs:(%rcx)
	jne	.Lnext

1:	cmp	$__NR_getrusage, %ebx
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
