/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A *shim* is a small mapping in a job's process, with code that makes a system call and corrects
 * its result. A *site* is a `syscall` instruction of the process with the few before it. The first
 * of those becomes a jump to a *slot* of the shim, which repeats them and enters the shim's code.
 * No other instruction changes, so a thread may stand anywhere in a site. criu carries shims and
 * changed pages of libraries, but brings a fresh vDSO.
 *
 * A jump reaches 2 GiB, so a process may have several shims of one kind.
 */
#ifndef MOSIX_CKPT_PROCESS_SHIMS_H
#define MOSIX_CKPT_PROCESS_SHIMS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/inject.h"

#define SHIMS_MAX 8
#define SHIM_FUNCTIONS_MAX 9
#define SHIM_MAGIC_LEN 16
#define SHIM_SITE_MAX 20        /* bytes before the `syscall` */
#define SHIM_CALL_OF_ANY (-1)   /* stands for the site in glibc's syscall() */
#define SHIM_CALL_ON_STACK (-2) /* and this for one that takes the number from the stack */
#define SHIM_NO_CALL (-3)

/* All places are counted from the shim's start. */
struct shim_kind {
	const uint8_t *code; /* it begins with the magic, and ends at @slots */
	uint32_t entry;      /* is reached with the return address in %rcx */
	uint32_t slots, table, size;
	bool leads_threads; /* a thread that is past a new jump must not miss the shim */
};

/* shims_find() records here which shims a process has mapped; without a kind, only the rest. */
struct shims {
	const struct shim_kind *kind;
	pid_t pid;
	int memory;          /* /proc/PID/mem, open for writing */
	uint64_t glibc_head; /* the latest mapping of its first page; it may be mere data */
	uint64_t glibc, glibc_code, glibc_code_end, glibc_inode;
	uint64_t loader_code, loader_code_end, loader_inode;
	uint64_t vdso, vdso_size;
	uint64_t list[SHIMS_MAX];
	size_t count;
	uint64_t end_of_other; /* of a shim of another kind */
	/* If the caller is in thread_stops_call() and sets this, a patch can add a shim. */
	const struct call_site *call_site;
	int harm; /* a negative errno if the process must not run */
};

/* Asks for the sites of the system call @call in @size bytes at @address. */
struct shim_search {
	uint64_t address;
	size_t size;
	int call;
};

/* Functions of glibc that make their call in the first @size bytes. */
struct shim_functions {
	size_t size;
	struct {
		const char *name;
		int call;
	} list[SHIM_FUNCTIONS_MAX];
	/* Private: where they lay in the last process. */
	uint64_t inode, code_size, places[SHIM_FUNCTIONS_MAX];
};

/* All these return 0 or a negative errno. The caller sets the first three fields of @s. */
int shims_find(struct shims *s);
int shims_peek(const struct shims *s, uint64_t address, void *ret, size_t len);
/*
 * From Linux 7.1 on, a read-only page gives -EIO unless the calling thread traces and has stopped
 * thread s->pid. That holds for each function here that writes.
 */
int shims_poke(const struct shims *s, uint64_t address, const void *data, size_t len);
bool shims_has_magic(const struct shims *s, uint64_t address);
/* Returns a shim that a jump from @address reaches, or 0. */
uint64_t shims_find_near(const struct shims *s, uint64_t address);
/* Makes a shim of the new, executable mapping at @address. */
int shims_adopt(struct shims *s, uint64_t address);

/*
 * Patches each site that it finds. No thread of the process may run meanwhile. Returns the first
 * error, such as -ENOSPC if no shim is in reach; or else -ENOEXEC if a search finds no site.
 */
int shims_patch(struct shims *s, const struct shim_search *list, size_t count);
/* Likewise for these functions, if the process has glibc. */
int shims_patch_glibc(struct shims *s, struct shim_functions *f);
/* Returns the call of a site that begins with the five bytes at @code, or SHIM_NO_CALL. */
int shims_call_at(const uint8_t *code);
/* Returns the start of the site of @call whose `syscall` ends at @end, or 0 if there is none. */
uint64_t shims_find_site(const struct shims *s, uint64_t end, int call);

#endif
