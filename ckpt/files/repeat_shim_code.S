/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The code of a repeat shim (repeat_shim.h), which is copied into the job. It makes no other kind
 * of system call than the program has, whose seccomp filter might kill it for that.
 */
#include <cet.h>
#include <asm/errno.h>
#include <asm/unistd.h>

#include "ckpt/files/repeat_shim_layout.h"

#define RED_ZONE 128
#define LOCK_NB 4
#define CANCELED 8 /* the bit that glibc's bridge tests */

/* Goes to \none unless a rule fits the call. Changes %r11 and \spare, such as "cx" for %ecx. */
.macro find_rule call, second, third, fourth, spare, none
	lea	.Lshim + REPEAT_SHIM_RULES - RULE_SIZE(%rip), %r11
1:	add	$RULE_SIZE, %r11
	cmp	\call, (%r11)
	jb	1b
	ja	\none
	mov	\second, %e\spare
	cmpw	$2, RULE_ARGUMENT(%r11)
	cmove	\third, %e\spare
	cmova	\fourth, %e\spare
	xor	RULE_VALUE(%r11), %\spare
	test	%e\spare, RULE_MASK(%r11)
	jnz	1b
.endm

.macro save
	lea	-RED_ZONE(%rsp), %rsp
	push	%rcx
	push	%rsi
	push	%rax
.endm

/* Loads \call with the number of the call. */
.macro restore call
	pop	\call
	pop	%rsi
	pop	%rcx
	lea	RED_ZONE(%rsp), %rsp
.endm

	.section .rodata
	.globl	repeat_shim_code
repeat_shim_code:
.Lshim:	.ascii	"MOSIX repeats 1\n"

	/* This stands for a `syscall` instruction, and goes on at the address in %rcx. */
	.org	REPEAT_SHIM_CODE
	save
	find_rule %eax, %esi, %edx, %r10d, cx, .Lother
.Lcall:	mov	(%rsp), %rax
	syscall
	cmp	$-EINTR, %rax
	jne	.Lmade
	cmpl	$__NR_flock, (%rsp)
	jne	.Lcall
	or	$LOCK_NB, %rsi
	jmp	.Lcall
	/* A flock() that has to wait has been interrupted with good reason. */
.Lmade:	cmp	8(%rsp), %rsi
	je	.Ldone
	test	%rax, %rax
	jz	.Ldone
	mov	$-EINTR, %rax
.Ldone:	restore	%r11
	notrack jmp *%rcx
.Lother:
	restore	%rax
	notrack jmp *.Lshim + REPEAT_SHIM_NEXT(%rip)

	/* This stands for the function bridge(&state_of_cancellation, call, six arguments). */
	.org	REPEAT_SHIM_BRIDGE_CODE
	find_rule %esi, %ecx, %r8d, %r9d, ax, .Lbridge
	testb	$CANCELED, (%rdi)
	jnz	.Lbridge
	mov	%rsi, %rax
	mov	%rdx, %rdi
	mov	%rcx, %rsi
	mov	%r8, %rdx
	mov	%r9, %r10
	mov	8(%rsp), %r8
	mov	16(%rsp), %r9
	lea	.Lreturn(%rip), %rcx
	jmp	.Lshim + REPEAT_SHIM_CODE
.Lreturn:
	ret
.Lbridge:
	notrack jmp *.Lshim + REPEAT_SHIM_BRIDGE(%rip)
	.org	REPEAT_SHIM_RULES

	.section .note.GNU-stack, "", @progbits
