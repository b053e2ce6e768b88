/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads only the section headers and the names of the symbols; see fortran_code.h. A static link
 * takes the function only if the program calls it. The shared library always has it, and differs
 * from its users in that it exports the function with a version of its own.
 */
#include "ckpt/movable/fortran_code.h"

#include <elf.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define SYMBOL "_gfortran_st_inquire"
#define SECTIONS_MAX 256
#define PIECE_BYTES 65536
#define TABLE_BYTES_MAX (64u << 20) /* a search may happen while the job is frozen */

static bool read_at(int fd, void *ret, size_t len, uint64_t offset)
{
	return offset <= INT64_MAX && pread(fd, ret, len, (off_t)offset) == (ssize_t)len;
}

/* Returns the symbol's offset in the table @names, or 0. A version may follow the name. */
static uint64_t find_name(int fd, const Elf64_Shdr *names)
{
	const uint64_t size = MIN(names->sh_size, TABLE_BYTES_MAX);
	char piece[PIECE_BYTES + sizeof(SYMBOL)];

	for (uint64_t at = 0; at < size; at += PIECE_BYTES) {
		const size_t len = MIN(size - at, sizeof(piece));
		const char *found;

		if (!read_at(fd, piece, len, names->sh_offset + at))
			return 0;
		found = memmem(piece, len, SYMBOL, strlen(SYMBOL));
		if (found)
			return at + (uint64_t)(found - piece);
	}
	return 0;
}

static bool is_defined(int fd, const Elf64_Shdr *symbols, uint64_t name)
{
	const uint64_t size = MIN(symbols->sh_size, TABLE_BYTES_MAX);
	Elf64_Sym piece[PIECE_BYTES / sizeof(Elf64_Sym)];

	for (uint64_t at = 0; at < size; at += sizeof(piece)) {
		const size_t len = MIN(size - at, sizeof(piece));

		if (!read_at(fd, piece, len, symbols->sh_offset + at))
			return false;
		for (size_t i = 0; i < len / sizeof(*piece); i++)
			if (piece[i].st_name == name)
				return piece[i].st_shndx != SHN_UNDEF;
	}
	return false;
}

static const Elf64_Shdr *find_section(const Elf64_Shdr *sections, size_t count, uint32_t type)
{
	for (size_t i = 0; i < count; i++)
		if (sections[i].sh_type == type && sections[i].sh_link < count)
			return &sections[i];
	return NULL;
}

int fortran_code_inquires(int fd)
{
	Elf64_Shdr sections[SECTIONS_MAX];
	const Elf64_Shdr *symbols;
	Elf64_Ehdr head;
	uint64_t name;
	size_t count;

	if (!read_at(fd, &head, sizeof(head), 0) || memcmp(head.e_ident, ELFMAG, SELFMAG) != 0 ||
	    head.e_ident[EI_CLASS] != ELFCLASS64)
		return 0;
	count = MIN(head.e_shnum, SECTIONS_MAX);
	if (!read_at(fd, sections, count * sizeof(*sections), head.e_shoff))
		return 0;
	symbols = find_section(sections, count, SHT_DYNSYM);
	name = symbols ? find_name(fd, &sections[symbols->sh_link]) : 0;
	if (name)
		return !find_section(sections, count, SHT_GNU_verdef) ||
		       !is_defined(fd, symbols, name);
	symbols = find_section(sections, count, SHT_SYMTAB);
	return symbols && find_name(fd, &sections[symbols->sh_link]);
}
