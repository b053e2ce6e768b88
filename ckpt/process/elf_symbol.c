/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks a name up in a loaded library's GNU hash table; see elf_symbol.h. */
#include "ckpt/process/elf_symbol.h"

#include <elf.h>
#include <string.h>
#include <unistd.h>

#define ENTRIES_MAX 64 /* of program headers, of the dynamic section, and of a hash chain */
#define NAME_SIZE 32

struct library {
	int memory;
	uint64_t base, hashes, symbols, strings;
};

static bool peek(const struct library *l, uint64_t address, void *ret, size_t len)
{
	return pread(l->memory, ret, len, (off_t)address) == (ssize_t)len;
}

static uint64_t find_dynamic_section(const struct library *l)
{
	Elf64_Ehdr head;
	Elf64_Phdr part;

	if (!peek(l, l->base, &head, sizeof(head)) || memcmp(head.e_ident, ELFMAG, SELFMAG) != 0 ||
	    head.e_ident[EI_CLASS] != ELFCLASS64)
		return 0;
	for (size_t i = 0; i < head.e_phnum && i < ENTRIES_MAX; i++) {
		if (peek(l, l->base + head.e_phoff + i * sizeof(part), &part, sizeof(part)) &&
		    part.p_type == PT_DYNAMIC)
			return l->base + part.p_vaddr;
	}
	return 0;
}

static bool find_tables(struct library *l)
{
	const uint64_t section = find_dynamic_section(l);
	Elf64_Dyn entries[ENTRIES_MAX] = {0};

	/* The read is short if the mapping ends soon after the section. */
	if (!section || pread(l->memory, entries, sizeof(entries), (off_t)section) < 0)
		return false;
	for (size_t i = 0; i < ENTRIES_MAX && entries[i].d_tag != DT_NULL; i++) {
		const Elf64_Dyn d = entries[i];
		/* The loader turns these offsets into addresses. */
		const uint64_t address =
			d.d_un.d_ptr < l->base ? l->base + d.d_un.d_ptr : d.d_un.d_ptr;

		if (d.d_tag == DT_GNU_HASH)
			l->hashes = address;
		else if (d.d_tag == DT_SYMTAB)
			l->symbols = address;
		else if (d.d_tag == DT_STRTAB)
			l->strings = address;
	}
	return l->hashes && l->symbols && l->strings;
}

static uint32_t gnu_hash(const char *name)
{
	uint32_t hash = 5381;

	for (; *name; name++)
		hash = hash * 33 + (uint8_t)*name;
	return hash;
}

/* Returns the address of symbol number @index if it is the function @name, and otherwise 0. */
static uint64_t address_if_named(const struct library *l, uint64_t index, const char *name)
{
	const size_t size = strlen(name) + 1;
	char found[NAME_SIZE];
	Elf64_Sym s;

	if (size > sizeof(found) || !peek(l, l->symbols + index * sizeof(s), &s, sizeof(s)) ||
	    ELF64_ST_TYPE(s.st_info) != STT_FUNC || !peek(l, l->strings + s.st_name, found, size))
		return 0;
	return memcmp(found, name, size) == 0 ? l->base + s.st_value : 0;
}

uint64_t elf_symbol(int memory, uint64_t base, const char *name)
{
	struct library l = {.memory = memory, .base = base};
	const uint32_t hash = gnu_hash(name);
	struct {
		uint32_t buckets, first_symbol, filter_words, filter_shift;
	} table;
	uint64_t buckets, chains, address = 0;
	uint32_t first, link = 0;

	if (!find_tables(&l) || !peek(&l, l.hashes, &table, sizeof(table)) || !table.buckets)
		return 0;
	buckets = l.hashes + sizeof(table) + table.filter_words * sizeof(uint64_t);
	chains = buckets + table.buckets * sizeof(first);
	if (!peek(&l, buckets + hash % table.buckets * sizeof(first), &first, sizeof(first)) ||
	    first < table.first_symbol)
		return 0;
	/* Each link is the hash of a symbol's name; its lowest bit ends the chain. */
	for (uint64_t i = first; !address && !(link & 1) && i - first < ENTRIES_MAX; i++) {
		if (!peek(&l, chains + (i - table.first_symbol) * sizeof(link), &link,
			  sizeof(link)))
			return 0;
		if ((link | 1) == (hash | 1))
			address = address_if_named(&l, i, name);
	}
	return address;
}
