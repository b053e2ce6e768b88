/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu: replaces the C library's functions that take a path, so that they run with
 * the rights that user_paths.h chooses. Reports a criu that uses any other such function.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/dump/hide_carried.h"
#include "ckpt/preload/dump/hide_lent.h"
#include "ckpt/preload/dump/hide_relayed.h"
#include "ckpt/preload/dump/interference.h"
#include "ckpt/preload/file_owner.h"
#include "ckpt/preload/graft.h"
#include "ckpt/preload/hide_mounts.h"
#include "ckpt/preload/restore/share_lent.h"
#include "ckpt/preload/user_paths.h"
#include "ckpt/preload/worker_files.h"
#include "common/fd.h"
#include "common/files/own_proc.h"
#include "common/word_list.h"

/*
 * Defines the exported function @name. It has another name in C, because the C library's headers
 * rename some of these functions and define others inline.
 */
#define REPLACE(name, ...)                              \
	int replace_##name(__VA_ARGS__) __asm__(#name); \
	int replace_##name(__VA_ARGS__)

/* Makes a system call that changes @path, or uses it in a way that only the user may. */
#define CALL(dir, path, ...) \
	(int)user_paths_end(user_paths_begin(dir, path) ? syscall(__VA_ARGS__) : -1)

/* ------------------------------------------------------------------ opening and looking */

/* True for a deleted file of /dev/shm that the worker has filled (ckpt/worker/shared_setup.h). */
static bool is_prepared_ghost(int dir, const char *path)
{
	const struct briefing_file *b = briefed_file();
	const char *suffix = strrchr(path, '.');
	struct stat st;

	return b && b->task == BRIEFING_ARRIVAL && suffix && strcmp(suffix, ".ghost") == 0 &&
	       user_paths_stat(dir, path, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_dev == b->shm_dev;
}

static int open_file(int dir, const char *path, int flags, mode_t mode)
{
	int fd;

	if (share_lent && share_lent(dir, path, flags, &fd))
		return fd;
	/* A job of root may hold a user's file. criu sets these bits again after the owner. */
	fd = user_paths_open(dir, path, flags, mode & ~(mode_t)(S_ISUID | S_ISGID));
	if (fd < 0 && errno == EEXIST && is_prepared_ghost(dir, path))
		fd = user_paths_open(dir, path, (flags & ~(O_CREAT | O_EXCL)) | O_NOFOLLOW, 0);
	if (fd >= 0 && flags & O_CREAT && flags & O_EXCL)
		file_owner_note_created(fd);
	if (fd >= 0)
		worker_files_note(dir, path);
	if (hide_carried_info)
		fd = hide_carried_info(fd, path);
	if (hide_lent_info)
		fd = hide_lent_info(fd, path);
	if (interference_edit_status)
		fd = interference_edit_status(fd, path);
	return graft_into(hide_mounts_in(worker_files_replace_smaps(fd, path), dir, path), path);
}

static mode_t mode_argument(int flags, va_list ap)
{
	return flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(ap, mode_t) : 0;
}

REPLACE(open64, const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, flags);
	mode = mode_argument(flags, ap);
	va_end(ap);
	return open_file(AT_FDCWD, path, flags, mode);
}

REPLACE(openat64, int dir, const char *path, int flags, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, flags);
	mode = mode_argument(flags, ap);
	va_end(ap);
	return open_file(dir, path, flags, mode);
}

/* A criu that was built with _FORTIFY_SOURCE also calls these two. */
REPLACE(__open64_2, const char *path, int flags)
{
	return open_file(AT_FDCWD, path, flags, 0);
}

REPLACE(__openat64_2, int dir, const char *path, int flags)
{
	return open_file(dir, path, flags, 0);
}

/* A restore opens the job's files in /proc before that is served. */
ssize_t replace_readlink(const char *path, char *ret, size_t size) __asm__("readlink");
ssize_t replace_readlink(const char *path, char *ret, size_t size)
{
	const ssize_t found = syscall(SYS_readlink, path, ret, size);
	const size_t length = found < 0 ? 0 : own_proc_unhide(ret, (size_t)found);

	if (found < 0)
		return found;
	/* criu overwrites the NUL of "/proc/PID" with a slash, and relies on the next byte. */
	memset(ret + length, 0, MIN(size - length, 2));
	return (ssize_t)length;
}

REPLACE(creat64, const char *path, mode_t mode)
{
	return open_file(AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

REPLACE(stat64, const char *path, struct stat *ret)
{
	return user_paths_stat(AT_FDCWD, path, ret, 0);
}

REPLACE(fstat64, int fd, struct stat *ret)
{
	int r = hide_lent ? hide_lent(fd, ret) : 0;

	if (r)
		return r < 0 ? r : 0;
	r = user_paths_fstat(fd, ret);
	if (r == 0 && hide_carried)
		r = hide_carried(fd, ret);
	return r == 0 && hide_relayed ? hide_relayed(fd, ret) : r;
}

REPLACE(fstatat64, int dir, const char *path, struct stat *ret, int flags)
{
	const int r = user_paths_stat(dir, path, ret, flags);

	if (r == 0)
		graft_status(path, ret);
	return r;
}

/* Without AT_EACCESS the kernel would check the real user, who is root. */
REPLACE(faccessat, int dir, const char *path, int mode, int flags)
{
	long r = -1;

	if (user_paths_begin_reading(dir, path))
		r = syscall(SYS_faccessat2, dir, path, mode, flags | AT_EACCESS);
	return (int)user_paths_end(r);
}

REPLACE(access, const char *path, int mode)
{
	return replace_faccessat(AT_FDCWD, path, mode, 0);
}

REPLACE(chdir, const char *path)
{
	return CALL(AT_FDCWD, NULL, SYS_chdir, path);
}

REPLACE(inotify_add_watch, int fd, const char *path, uint32_t mask)
{
	return CALL(AT_FDCWD, NULL, SYS_inotify_add_watch, fd, path, mask);
}

REPLACE(fanotify_mark, int fd, unsigned int flags, uint64_t mask, int dir, const char *path)
{
	return CALL(dir, NULL, SYS_fanotify_mark, fd, flags, mask, dir, path);
}

/* ------------------------------------------------------------------ names */

REPLACE(mkdirat, int dir, const char *path, mode_t mode)
{
	return CALL(dir, path, SYS_mkdirat, dir, path, mode);
}

REPLACE(mkdir, const char *path, mode_t mode)
{
	return replace_mkdirat(AT_FDCWD, path, mode);
}

char *mkdtemp(char *path)
{
	char *(*next)(char *), *made = NULL;

	*(void **)&next = dlsym(RTLD_NEXT, "mkdtemp");
	if (user_paths_begin(AT_FDCWD, path))
		made = next(path);
	user_paths_end(0);
	return made;
}

REPLACE(mknod, const char *path, mode_t mode, dev_t dev)
{
	return CALL(AT_FDCWD, NULL, SYS_mknod, path, mode, (unsigned int)dev);
}

REPLACE(symlinkat, const char *target, int dir, const char *path)
{
	return CALL(dir, path, SYS_symlinkat, target, dir, path);
}

REPLACE(symlink, const char *target, const char *path)
{
	return replace_symlinkat(target, AT_FDCWD, path);
}

/*
 * criu numbers the links of each dump from 1, so those of two jobs would collide in a directory
 * such as /dev/shm. @path is its buffer of PATH_MAX bytes, from which it then fills the image.
 */
static void make_link_unique(char *path)
{
	const char *name = basename(path);
	const size_t len = strlen(path);

	if (!strncmp(name, LEFTOVER_LINK, strlen(LEFTOVER_LINK)) && !strchr(name, '-'))
		snprintf(path + len, PATH_MAX - len, "-%08x", arc4random());
}

/* Only root may link a descriptor with AT_EMPTY_PATH. Users do the same through /proc. */
REPLACE(linkat, int from_dir, const char *from, int dir, const char *path, int flags)
{
	if (*from || !(flags & AT_EMPTY_PATH))
		return CALL(dir, NULL, SYS_linkat, from_dir, from, dir, path, flags);
	make_link_unique((char *)(uintptr_t)path);
	return CALL(dir, NULL, SYS_linkat, AT_FDCWD, fd_link(from_dir).s, dir, path,
		    AT_SYMLINK_FOLLOW);
}

REPLACE(rename, const char *from, const char *to)
{
	return CALL(AT_FDCWD, NULL, SYS_rename, from, to);
}

REPLACE(unlinkat, int dir, const char *path, int flags)
{
	return CALL(dir, path, SYS_unlinkat, dir, path, flags);
}

REPLACE(unlink, const char *path)
{
	return replace_unlinkat(AT_FDCWD, path, 0);
}

REPLACE(rmdir, const char *path)
{
	return replace_unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

REPLACE(remove, const char *path)
{
	return replace_unlink(path) < 0 && (errno != EISDIR || replace_rmdir(path) < 0) ? -1 : 0;
}

/* ------------------------------------------------------------------ unix sockets */

static bool is_unix_socket(int fd)
{
	return socket_get_int(fd, SOL_SOCKET, SO_DOMAIN) == AF_UNIX;
}

REPLACE(bind, int fd, const void *address, socklen_t len)
{
	if (!is_unix_socket(fd))
		return (int)syscall(SYS_bind, fd, address, len);
	return CALL(AT_FDCWD, NULL, SYS_bind, fd, address, len);
}

/* SO_PEERCRED names the caller of these three. A job's socket must not pass for one of root. */
#define PEER_CALL(is_unix, ...) \
	(int)user_paths_end(!(is_unix) || user_paths_begin_socket() ? syscall(__VA_ARGS__) : -1)

REPLACE(connect, int fd, const void *address, socklen_t len)
{
	return PEER_CALL(is_unix_socket(fd), SYS_connect, fd, address, len);
}

REPLACE(listen, int fd, int backlog)
{
	return PEER_CALL(is_unix_socket(fd), SYS_listen, fd, backlog);
}

REPLACE(socketpair, int domain, int type, int protocol, int fds[2])
{
	return PEER_CALL(domain == AF_UNIX, SYS_socketpair, domain, type, protocol, fds);
}

/* ------------------------------------------------------------------ attributes */

REPLACE(fchownat, int dir, const char *path, uid_t uid, gid_t gid, int flags)
{
	return (int)user_paths_end(
		user_paths_begin(dir, path) ? file_owner_chown(dir, path, uid, gid) : -1);
}

REPLACE(fchmodat, int dir, const char *path, mode_t mode, int flags)
{
	return (int)user_paths_end(user_paths_begin(dir, path) ? file_owner_chmod(dir, path, mode)
							       : -1);
}

REPLACE(chmod, const char *path, mode_t mode)
{
	return CALL(AT_FDCWD, path, SYS_chmod, path, mode);
}

REPLACE(lutimes, const char *path, const struct timeval t[2])
{
	const struct timespec times[2] = {{t[0].tv_sec, t[0].tv_usec * 1000},
					  {t[1].tv_sec, t[1].tv_usec * 1000}};

	return CALL(AT_FDCWD, path, SYS_utimensat, AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW);
}

/* criu enters an empty root first, and the job's when it has mounted all file systems there. */
REPLACE(pivot_root, const char *root, const char *old)
{
	const int r = (int)syscall(SYS_pivot_root, root, old);

	if (r < 0 || syscall(SYS_access, "/proc", F_OK) < 0)
		return r;
	/* For later_mounts_open_restored(). criu closes it before it restores any descriptor. */
	(void)syscall(SYS_openat, AT_FDCWD, "/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	user_paths_mounted();
	return 0;
}

/* ------------------------------------------------------------------ other functions */

/* Functions with which another version or build of criu could act on the job's paths as root. */
static const char *const unknown_calls[] = {
	"__open_2",   "__openat_2", "__xmknod",  "__xmknodat", "chown",     "creat",    "futimesat",
	"lchmod",     "lchown",     "link",      "lsetxattr",  "mkfifo",    "mkfifoat", "mknodat",
	"open",       "openat",     "openat2",   "renameat",   "renameat2", "setxattr", "truncate",
	"truncate64", "utime",      "utimensat", "utimes",     NULL,
};

static const void *dynamic_address(const struct dl_phdr_info *program, const ElfW(Dyn) * entry)
{
	/* ld.so relocates these entries, unless the section is read-only. */
	const ElfW(Addr) at = entry->d_un.d_ptr;

	return (const void *)(at < program->dlpi_addr ? program->dlpi_addr + at : at);
}

struct imports {
	const char *names;
	const ElfW(Sym) * symbols;
	const ElfW(Rela) * tables[2];
	size_t table_bytes[2];
};

static void read_imports(const struct dl_phdr_info *program, const ElfW(Dyn) * d,
			 struct imports *ret)
{
	for (; d->d_tag != DT_NULL; d++) {
		if (d->d_tag == DT_STRTAB)
			ret->names = dynamic_address(program, d);
		else if (d->d_tag == DT_SYMTAB)
			ret->symbols = dynamic_address(program, d);
		else if (d->d_tag == DT_RELA || d->d_tag == DT_JMPREL)
			ret->tables[d->d_tag == DT_JMPREL] = dynamic_address(program, d);
		else if (d->d_tag == DT_RELASZ || d->d_tag == DT_PLTRELSZ)
			ret->table_bytes[d->d_tag == DT_PLTRELSZ] = d->d_un.d_val;
	}
}

/* Looks at the first object only, which is the program. */
static int find_unknown_call(struct dl_phdr_info *program, size_t size, void *arg)
{
	struct briefing_file *b = arg;
	struct imports in = {0};

	for (const ElfW(Phdr) *h = program->dlpi_phdr; h < program->dlpi_phdr + program->dlpi_phnum;
	     h++)
		if (h->p_type == PT_DYNAMIC)
			read_imports(program, (const void *)(program->dlpi_addr + h->p_vaddr), &in);
	for (int t = 0; t < 2 && in.names && in.symbols; t++) {
		for (size_t i = 0; in.tables[t] && i < in.table_bytes[t] / sizeof(ElfW(Rela));
		     i++) {
			const ElfW(Sym) *s = &in.symbols[ELF64_R_SYM(in.tables[t][i].r_info)];
			const char *name = in.names + s->st_name;

			if (s->st_name && s->st_shndx == SHN_UNDEF &&
			    word_list_has(unknown_calls, name))
				snprintf(b->unknown_call, sizeof(b->unknown_call), "%s", name);
		}
	}
	return 1;
}

__attribute__((constructor)) static void report_loaded(void)
{
	struct briefing_file *b = briefed_file();

	if (!b)
		return;
	dl_iterate_phdr(find_unknown_call, b);
	briefed_report(BRIEFING_LOADED);
}
