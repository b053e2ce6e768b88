/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads small files of procfs, sysfs and cgroupfs, and parses flat keyed files, in which each line
 * holds a key, a space and a number.
 */
#ifndef MOSIX_COMMON_SYSTEM_KERNEL_FILE_H
#define MOSIX_COMMON_SYSTEM_KERNEL_FILE_H

#include <stdint.h>

/* Reads a small kernel file into @buf, truncated to fit. Returns false if it cannot be read. */
bool kernel_file_read(const char *dir, const char *name, char *buf, unsigned int size);
/* Parses the number after "@key " in a flat keyed file. Returns false if the key is missing. */
bool kernel_file_value(const char *text, const char *key, uint64_t *ret);
/* Like kernel_file_value(), but returns the number, or 0 if the key is missing. */
uint64_t kernel_file_number(const char *text, const char *key);

#endif
