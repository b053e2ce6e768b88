/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a process home's device and inode numbers on any node (doc/files.md, "File numbers").
 *
 * The process makes each call of the stat() and getdents() families through a shim
 * (ckpt/process/shims.h), which replaces the marks of /mfs by what they stand for. The shim passes
 * a *token* as the sixth argument, which these calls ignore. It names the mounts of the node for
 * which the shim is set up, and the tether holds each such call that lacks this node's token.
 */
#ifndef MOSIX_CKPT_FILES_STAT_SHIM_H
#define MOSIX_CKPT_FILES_STAT_SHIM_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/files/stat_shim_layout.h"
#include "ckpt/process/shims.h"

#define TOKEN_OF_HOME ((uint64_t)TOKEN_MAGIC << TOKEN_MAGIC_SHIFT)
/* No mount has these numbers. With aliases, the shims correct results at home too. */
#define TOKEN_OF_ALIASES (TOKEN_OF_HOME | ((UINT64_C(1) << TOKEN_MAGIC_SHIFT) - 1))
#define TOKEN_ASKS (UINT64_C(1) << TOKEN_ASKS_BIT)

#define STAT_ALIASES_MAX 64

/* A disk of home that had another number when the job began. All are as in file_kernel_dev(). */
struct stat_alias {
	uint32_t real, known;
};

/* How the processes of a copy see files. */
struct stat_view {
	uint64_t token; /* 0 if they get no shims */
	uint32_t home;
	uint32_t mfs_device; /* of /mfs at home, which the files of all other nodes get */
	uint8_t alias_count;
	struct stat_alias aliases[STAT_ALIASES_MAX];
};

extern const struct shim_kind stat_shim;

/* Returns the token of this node for jobs from other homes, or 0 if /mfs is not mounted. */
uint64_t stat_shim_node_token(void);
/* Returns the device of this node's /mfs as file_kernel_dev() packs it, or 0. Asks no server. */
uint32_t stat_shim_mfs_device(void);
bool stat_shim_serves(int call);
/* True if a shim corrects what the kernel says. */
bool stat_view_is_translated(const struct stat_view *v);
/* True if that is because the copy is away from home. It must then not run without shims. */
bool stat_view_is_away(const struct stat_view *v);
/* Turns the kernel's numbers of a file into those that such a process gets. */
void stat_view_translate(const struct stat_view *v, dev_t *dev, uint64_t *inode, uint32_t block);

/*
 * Patches the calls of glibc that are not patched yet, as far as their form allows, and adds a
 * repeat shim (ckpt/files/repeat_shim.h). No thread of the process may run. Returns 0 or a
 * negative errno.
 */
int stat_shim_patch_glibc(struct shims *s);
/* Likewise for the calls of fstat() and fstatat() around @site, which the linker keeps together. */
void stat_shim_patch_near(struct shims *s, uint64_t site);
/*
 * Sets up the shims of a restored process for @v. Without any, it patches glibc and its loader,
 * whose first calls a signal could otherwise interrupt. The caller must be in thread_stops_call().
 * Returns 0, a positive errno if that has failed, or a negative one if the process may be harmed.
 */
int stat_shim_add(pid_t pid, struct call_site site, const struct stat_view *v);
/* Makes the shims of a stopped process as good as new. They then pass on what the kernel says. */
void stat_shim_reset(pid_t pid);

/*
 * Sets up the shim at @shim, in a process that may run. Returns 0 or a negative errno, such as the
 * -EIO of shims_poke(). This and the next function write nothing if the shim is up to date.
 */
int stat_shim_update(const struct shims *s, uint64_t shim, const struct stat_view *v);
/*
 * Answers its question after the system call @call, or returns a negative errno. For a listing it
 * asks @about the descriptor, and gets the bits to flip. Otherwise it gets an entry for that key.
 */
int stat_shim_answer(const struct shims *s, uint64_t shim, const struct stat_view *v, int call,
		     uint32_t about);

#endif
