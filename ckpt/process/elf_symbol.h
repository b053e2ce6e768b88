/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds a function of a library in the memory of a process. It reads only a few pages, because each
 * may have to come from the job's home while the job is frozen.
 */
#ifndef MOSIX_CKPT_PROCESS_ELF_SYMBOL_H
#define MOSIX_CKPT_PROCESS_ELF_SYMBOL_H

#include <stdint.h>

/*
 * @memory is /proc/PID/mem, and the library begins at @base. Returns the function's address, or 0.
 * The process controls that result.
 */
uint64_t elf_symbol(int memory, uint64_t base, const char *name);

#endif
