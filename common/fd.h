/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Helpers of all programs for file descriptors, small files, paths and AF_UNIX sockets. Every
 * descriptor that is created here is close-on-exec. Functions return 0 or a negative errno unless
 * their comment says otherwise.
 */
#ifndef MOSIX_COMMON_FD_H
#define MOSIX_COMMON_FD_H

#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Closes @fd unless it is negative. Preserves errno and returns -1. */
int fd_close(int fd);
void fd_closep(int *fd);

int fd_set_nonblock(int fd, bool on);
int fd_set_cloexec(int fd, bool on);

struct fd_link {
	char s[32];
};

/* Returns "/proc/self/fd/@fd", for calls that take a path but no descriptor. */
struct fd_link fd_link(int fd);
/* Opens the file behind @fd anew, with @flags. Returns the new descriptor or a negative errno. */
int fd_reopen(int fd, int flags);

/* Waits for the poll(2) @events. Returns -ETIMEDOUT after @timeout_ms without one or a signal. */
int fd_wait(int fd, short events, int timeout_ms);
/* Like fd_wait(), but returns the events that have occurred, or 0. */
int fd_poll(int fd, short events, int timeout_ms);

/* Opens a directory for readdir(). @path is relative to @dirfd; "." reopens @dirfd itself. */
int fd_opendir(int dirfd, const char *path, DIR **ret);

/*
 * Read or write exactly @len bytes on a blocking descriptor. An early end of file is -ECONNRESET.
 */
int fd_read_full(int fd, void *buf, size_t len);
int fd_write_full(int fd, const void *buf, size_t len);
int fd_pwrite_full(int fd, const void *buf, size_t len, uint64_t offset);
/* Reads @len bytes, or fewer at the end of the file. Returns their number or a negative errno. */
ssize_t fd_read_up_to(int fd, void *buf, size_t len);

/*
 * Reads a whole small file into a NUL-terminated string, which the caller frees. Returns -EFBIG if
 * the file is larger than @max bytes. @dirfd may be AT_FDCWD and @ret_len may be NULL.
 */
int file_read_at(int dirfd, const char *path, size_t max, char **ret, size_t *ret_len);
/* The same for the rest of an open file. */
int fd_read_all(int fd, size_t max, char **ret, size_t *ret_len);

/* Reads the number in @base with which a small file of the kernel begins; see number_after(). */
int file_read_number(int dirfd, const char *path, int base, uint64_t *ret);

/* Writes @text to an existing file with a single write(), as cgroupfs and procfs require. */
int file_write_at(int dirfd, const char *path, const char *text);

/* Syncs the directory that contains @path, so that a rename or removal survives a power cut. */
int sync_parent(int dirfd, const char *path);
/* Replaces a file atomically and durably, through a temporary file. The new file gets @mode. */
int file_replace_at(int dirfd, const char *path, const void *data, size_t len, mode_t mode);
/* Like file_replace_at(), but returns -EEXIST if the file exists. */
int file_create_at(int dirfd, const char *path, const void *data, size_t len, mode_t mode);

/*
 * Creates a memfd that holds @data, with a sealed size and at offset 0. Returns the descriptor or a
 * negative errno.
 */
int memfd_from(const char *name, const void *data, size_t len);

/* Unlike access(), this looks with the effective user and capabilities. Sets errno if false. */
bool path_exists(const char *path);
/* Makes @path absolute. If its directory exists, the result has no link or ".." before the name. */
int path_absolute(const char *path, char *ret, size_t size);

/*
 * Works like mkdir -p, for absolute paths that only the caller's user can change. New directories
 * get @mode whatever the umask is. Leaves existing directories as they are.
 */
int mkdir_p(const char *path, mode_t mode);

/* Returns the value of a socket's integer option, or -1. */
int socket_get_int(int fd, int level, int name);
int socket_set_int(int fd, int level, int name, int value);

/* Return a listening or a connected AF_UNIX stream socket, or a negative errno. */
int unix_listen(const char *path, mode_t mode);
int unix_connect(const char *path);
/*
 * Sends @len bytes, at least one, and a copy of @fd over the AF_UNIX socket @sk, with the MSG_
 * @flags. Returns the number of bytes sent or a negative errno; never raises SIGPIPE.
 */
ssize_t unix_send_fd(int sk, const void *buf, size_t len, int fd, int flags);
/*
 * Receives a message, and into *@ret_fd the one descriptor that it may carry, or -1. Returns the
 * number of bytes or a negative errno.
 */
ssize_t unix_receive_fd(int sk, void *buf, size_t len, int *ret_fd, int flags);

/* Opens @path with openat2(2), under the RESOLVE_ flags in @resolve. Returns the descriptor or a
 * negative errno. */
int open_resolved(int dir, const char *path, int flags, uint64_t resolve);

#endif
