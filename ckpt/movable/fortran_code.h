/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds gfortran's INQUIRE among the symbols of a program or library. */
#ifndef MOSIX_CKPT_MOVABLE_FORTRAN_CODE_H
#define MOSIX_CKPT_MOVABLE_FORTRAN_CODE_H

/*
 * Returns 1 if the 64-bit ELF file @fd imports or contains that statement, and is not gfortran's
 * own library. Otherwise returns 0, whatever the file holds.
 */
int fortran_code_inquires(int fd);

#endif
