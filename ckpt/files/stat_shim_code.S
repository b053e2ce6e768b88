/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The code of a stat shim (stat_shim.h), which is copied into the job. It stands for a `syscall`
 * instruction: it changes only %rax, %rcx, %r11 and the flags, and goes on at the address in %rcx.
 *
 * It makes no other kind of system call, because the program's seccomp filter might kill it for
 * that. The job may move between any two instructions. But a result always comes from the node of
 * the token in %r9, because the tether lets no other token pass.
 *
 *	%ebx   the call                   %r13d  a device, as file_kernel_dev() packs it
 *	%r12   its result                 %r14d  a mark
 *	%rbp   the address of an inode    %r11   an entry of the table
 *	       number
 */
#include <cet.h>
#include <asm/errno.h>
#include <asm/unistd.h>

#include "ckpt/files/stat_shim_layout.h"
#include "common/mfs/disk_marks.h"

#define RED_ZONE 128
#define STAT_INO 8 /* st_dev comes before it */
#define STATX_INO 32
#define STAT_BLOCK (56 - STAT_INO)
#define STATX_BLOCK (4 - STATX_INO)
#define STAT_ATIME (72 - STAT_INO)
#define STATX_ATIME (64 - STATX_INO)
#define STATX_MAJOR (136 - STATX_INO)
#define STATX_MINOR (140 - STATX_INO)
#define DIRENT_LENGTH 16
#define INO_TOP 6

/* Goes to \found with the first entry whose \field equals \value. */
.macro find field, value, found
	lea	.Lshim + STAT_SHIM_TABLE - ENTRY_SIZE(%rip), %r11
1:	add	$ENTRY_SIZE, %r11
	cmpb	$0, ENTRY_IS_VALID(%r11)
	je	2f
	cmp	\value, \field(%r11)
	jne	1b
	jmp	\found
2:
.endm

/* Loads %eax with one of the token's minor numbers. */
.macro minor_at shift
	mov	%r9, %rax
	shr	$\shift, %rax
	and	$TOKEN_MINOR_MASK, %eax
.endm

/* Turns a mark of the sealed mount into that of the ordinary one, or back; see attr_ino(). */
.macro swap_mounts
	.irp	shift, 0, TOKEN_MINOR_BITS
	minor_at \shift
	and	$0xfff, %eax
	imul	$0x9e3779b1 - 0x100000000, %eax, %eax
	shr	$16, %eax
	xor	%eax, %r14d
	.endr
.endm

/* See stat_shim_answer(). Without a tether, these arguments make the call fail. */
.macro ask about
	push	%rdi
	push	%rsi
	mov	\about, %esi
	mov	$-1, %rdi
	bts	$TOKEN_ASKS_BIT, %r9
1:	mov	%ebx, %eax
	syscall
	cmp	$-EINTR, %rax
	je	1b
	btr	$TOKEN_ASKS_BIT, %r9
	pop	%rsi
	pop	%rdi
.endm

	.section .rodata
	.globl	stat_shim_code
stat_shim_code:
.Lshim:	.ascii	STAT_SHIM_MAGIC
	.quad	TOKEN_MAGIC << TOKEN_MAGIC_SHIFT
	.org	STAT_SHIM_CODE
	.irp	call, __NR_fstat, __NR_newfstatat, __NR_statx, __NR_getdents64, __NR_stat, \
		__NR_lstat, __NR_getdents
	cmp	$\call, %eax
	je	.Lbegin
	.endr
	sub	$2, %rcx		/* any other call of syscall() is made at its site */
	notrack jmp *%rcx

.Lbegin:
	lea	-RED_ZONE(%rsp), %rsp
	.irp	register, rcx, r9, rbx, rbp, r12, r13, r14
	push	%\register
	.endr
	mov	%eax, %ebx
.Lcall:	mov	.Lshim + STAT_SHIM_TOKEN(%rip), %r9
	mov	%ebx, %eax
	.org	STAT_SHIM_CALL_END - 2, 0x90
	syscall
	cmp	$-EINTR, %rax		/* also after the tether has renewed the token */
	je	.Lcall
	mov	%rax, %r12
	test	%rax, %rax
	js	.Ldone
	test	%r9d, %r9d
	jz	.Ldone
	mov	%rsi, %rbp
	cmp	$__NR_getdents64, %ebx
	je	.Llist
	cmp	$__NR_getdents, %ebx
	je	.Llist
	cmp	$__NR_statx, %ebx
	je	.Lstatx

	cmp	$__NR_newfstatat, %ebx
	cmove	%rdx, %rbp
	mov	(%rbp), %eax
	add	$STAT_INO, %rbp
	movzbl	%al, %r13d
	mov	%eax, %ecx
	shr	$12, %ecx
	and	$0xfff00, %ecx
	or	%ecx, %r13d
	and	$0xfff00, %eax
	shl	$12, %eax
	or	%eax, %r13d
	jmp	.Ldevice
.Lstatx:
	lea	STATX_INO(%r8), %rbp
	mov	STATX_MAJOR(%rbp), %r13d
	shl	$TOKEN_MINOR_BITS, %r13d
	or	STATX_MINOR(%rbp), %r13d

.Ldevice:
	jmp	.Lkept
.Lmounts:
	minor_at 0
	cmp	%eax, %r13d
	je	.Lmfs
	minor_at TOKEN_MINOR_BITS
	cmp	%eax, %r13d
	je	.Lsealed
	cmp	$TOKEN_MINOR_MASK, %eax
	jne	.Lown
	find	ENTRY_REAL, %r13d, .Lalias
	/* A file system of this node must not pass for one of home. */
.Lown:	find	ENTRY_DEVICE, %r13d, .Lclash
	jmp	.Ldone
.Lclash:
	or	$FAR_DEVICE, %r13d
	jmp	.Lstore
.Lsealed:
	swap_mounts
.Lmfs:	lea	STAT_BLOCK(%rbp), %rcx
	lea	STATX_BLOCK(%rbp), %rax
	cmp	$__NR_statx, %ebx
	cmove	%rax, %rcx
	mov	%r14d, %r13d		/* the key */
	cmpl	$BLOCK_USUAL, (%rcx)
	je	.Lkey
	cmpl	$BLOCK_OF_TOP, (%rcx)
	je	.Lkey
	mov	(%rcx), %r13d
	or	$KEY_OF_BLOCK, %r13d
	movl	$BLOCK_USUAL, (%rcx)
.Lkey:	find	ENTRY_KEY, %r13d, .Lfound
	ask	%r13d
	test	%rax, %rax
	jz	.Lcall
	cmp	$-ESTALE, %rax
	je	.Lcall
	jmp	.Ldone
.Lfound:
	xor	ENTRY_FLIP(%r11), %r14w
	mov	%r14w, INO_TOP(%rbp)
.Lalias:
	mov	ENTRY_DEVICE(%r11), %r13d

.Lstore:
	mov	%r13d, %ecx
	shr	$TOKEN_MINOR_BITS, %ecx
	and	$TOKEN_MINOR_MASK, %r13d
	cmp	$__NR_statx, %ebx
	jne	1f
	mov	%ecx, STATX_MAJOR(%rbp)
	mov	%r13d, STATX_MINOR(%rbp)
	jmp	.Ldone
1:	movzbl	%r13b, %eax
	shl	$8, %ecx
	or	%ecx, %eax
	and	$0xfff00, %r13d
	shl	$12, %r13d
	or	%r13d, %eax
	mov	%rax, -STAT_INO(%rbp)
	jmp	.Ldone

	/*
	 * A listing shows neither device nor block size. Its marks may be of either mount, and if
	 * one is unknown, the tether says what to flip in all further ones. %r13 keeps that.
	 */
.Llist:	mov	$-1, %r13
.Lentry:
	lea	(%rsi, %r12), %rax
	cmp	%rax, %rbp
	jae	.Ldone
	test	%r13, %r13
	jns	.Lflip
	movzwl	INO_TOP(%rbp), %r14d
	test	%r14d, %r14d
	jz	.Lnext
	find	ENTRY_KEY, %r14d, .Llisted
	swap_mounts
	find	ENTRY_KEY, %r14d, .Llisted
	ask	%edi
	mov	%rax, %r13
	test	%rax, %rax
	js	.Lnext
.Lflip:	xor	%r13w, INO_TOP(%rbp)
	jmp	.Lnext
.Llisted:
	xor	ENTRY_FLIP(%r11), %r14w
	mov	%r14w, INO_TOP(%rbp)
.Lnext:	movzwl	DIRENT_LENGTH(%rbp), %eax
	add	%rax, %rbp
	test	%eax, %eax
	jnz	.Lentry

.Ldone:	mov	%r12, %rax
	.irp	register, r14, r13, r12, rbp, rbx, r9, rcx
	pop	%\register
	.endr
	lea	RED_ZONE(%rsp), %rsp
	notrack jmp *%rcx

	/* No instruction above may move: stat_shim_add() puts this code under a stopped thread. */
	.org	STAT_SHIM_ADDITION
.Lkept:	movzwl	INO_TOP(%rbp), %r14d
	lea	STAT_ATIME(%rbp), %rax
	lea	STATX_ATIME(%rbp), %rcx
	cmp	$__NR_statx, %ebx
	cmove	%rcx, %rax
	cmpq	$KEPT_ATIME_SECONDS, (%rax)
	jne	.Lmounts
	mov	8(%rax), %eax
	or	$KEY_OF_KEPT, %eax
	push	%rdx
	mov	%rbp, %rdx
	ask	%eax
	pop	%rdx
	cmp	$-ESTALE, %rax
	je	.Lcall
	jmp	.Ldone
	.org	STAT_SHIM_SLOTS

	.section .note.GNU-stack, "", @progbits
