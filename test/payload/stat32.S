/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A 32-bit program that needs no C library. It waits for input or its end, and then writes the
 * device and inode numbers of /etc as two 64-bit words.
 */
#define CALL(number, a, b, c) mov $number, %eax; mov $a, %ebx; mov $b, %ecx; mov $c, %edx; int $0x80

	.globl _start
_start:
	CALL(3, 0, st, 1)	/* read */
	CALL(195, name, st, 0)	/* stat64 */
	CALL(4, 1, st, 8)	/* write */
	CALL(4, 1, st + 88, 8)
	CALL(1, 0, 0, 0)	/* exit */

	.data
st:	.zero 96
name:	.asciz "/etc"
