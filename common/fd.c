/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Helpers for file descriptors, small files, paths and AF_UNIX sockets; see fd.h. */
#include "common/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/number.h"

#define NUMBER_FILE_MAX 256

int fd_close(int fd)
{
	int saved = errno;

	if (fd >= 0)
		close(fd);
	errno = saved;
	return -1;
}

void fd_closep(int *fd)
{
	*fd = fd_close(*fd);
}

struct fd_link fd_link(int fd)
{
	struct fd_link path;

	snprintf(path.s, sizeof(path.s), "/proc/self/fd/%d", fd);
	return path;
}

int fd_reopen(int fd, int flags)
{
	fd = open(fd_link(fd).s, flags | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int fd_opendir(int dirfd, const char *path, DIR **ret)
{
	int fd = openat(dirfd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	*ret = fd < 0 ? NULL : fdopendir(fd);
	if (*ret)
		return 0;
	fd_close(fd);
	return -errno;
}

static int set_flag(int fd, int get, int set, int flag, bool on)
{
	const int flags = fcntl(fd, get);
	const int want = on ? flags | flag : flags & ~flag;

	if (flags < 0 || (want != flags && fcntl(fd, set, want) < 0))
		return -errno;
	return 0;
}

int fd_set_nonblock(int fd, bool on)
{
	return set_flag(fd, F_GETFL, F_SETFL, O_NONBLOCK, on);
}

int fd_set_cloexec(int fd, bool on)
{
	return set_flag(fd, F_GETFD, F_SETFD, FD_CLOEXEC, on);
}

int fd_wait(int fd, short events, int timeout_ms)
{
	struct pollfd p = {.fd = fd, .events = events};

	if (TEMP_FAILURE_RETRY(poll(&p, 1, timeout_ms)) < 0)
		return -errno;
	return p.revents ? 0 : -ETIMEDOUT;
}

int fd_poll(int fd, short events, int timeout_ms)
{
	struct pollfd p = {.fd = fd, .events = events};

	return TEMP_FAILURE_RETRY(poll(&p, 1, timeout_ms)) > 0 ? p.revents : 0;
}

ssize_t fd_read_up_to(int fd, void *buf, size_t len)
{
	size_t done = 0;

	while (done < len) {
		const ssize_t n = TEMP_FAILURE_RETRY(read(fd, (char *)buf + done, len - done));

		if (n < 0)
			return -errno;
		if (n == 0)
			break;
		done += (size_t)n;
	}
	return (ssize_t)done;
}

int fd_read_full(int fd, void *buf, size_t len)
{
	const ssize_t n = fd_read_up_to(fd, buf, len);

	if (n < 0)
		return (int)n;
	return (size_t)n == len ? 0 : -ECONNRESET;
}

int fd_write_full(int fd, const void *buf, size_t len)
{
	const char *p = buf;

	while (len) {
		const ssize_t n = TEMP_FAILURE_RETRY(write(fd, p, len));

		if (n < 0)
			return -errno;
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

int fd_pwrite_full(int fd, const void *buf, size_t len, uint64_t offset)
{
	const char *p = buf;

	while (len) {
		const ssize_t n = TEMP_FAILURE_RETRY(pwrite(fd, p, len, (off_t)offset));

		if (n < 0)
			return -errno;
		p += n;
		len -= (size_t)n;
		offset += (uint64_t)n;
	}
	return 0;
}

/* Reads until the end of the file, because st_size is meaningless in procfs. */
int fd_read_all(int fd, size_t max, char **ret, size_t *ret_len)
{
	_cleanup_free_ char *buf = NULL;
	size_t size = 0, len = 0;

	for (;;) {
		ssize_t n;

		if (size - len < 2) {
			size_t want = size ? size * 2 : 4096;
			char *p;

			if (want > max + 2)
				want = max + 2;
			p = realloc(buf, want);
			if (!p)
				return -ENOMEM;
			buf = p;
			size = want;
		}
		n = TEMP_FAILURE_RETRY(read(fd, buf + len, size - len - 1));
		if (n < 0)
			return -errno;
		if (n == 0)
			break;
		len += (size_t)n;
		if (len > max)
			return -EFBIG;
	}
	buf[len] = '\0';
	*ret = steal_ptr(buf);
	if (ret_len)
		*ret_len = len;
	return 0;
}

int file_read_at(int dirfd, const char *path, size_t max, char **ret, size_t *ret_len)
{
	_cleanup_fd_ int fd = openat(dirfd, path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

	if (fd < 0)
		return -errno;
	return fd_read_all(fd, max, ret, ret_len);
}

int file_read_number(int dirfd, const char *path, int base, uint64_t *ret)
{
	_cleanup_free_ char *text = NULL;
	const int r = file_read_at(dirfd, path, NUMBER_FILE_MAX, &text, NULL);

	if (r < 0)
		return r;
	*ret = number_after(text, "", base);
	return 0;
}

int file_write_at(int dirfd, const char *path, const char *text)
{
	_cleanup_fd_ int fd = openat(dirfd, path, O_WRONLY | O_CLOEXEC | O_NOCTTY);
	size_t len = strlen(text);
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = write(fd, text, len);
	if (n < 0)
		return -errno;
	return (size_t)n == len ? 0 : -EIO;
}

int sync_parent(int dirfd, const char *path)
{
	const char *slash = strrchr(path, '/');
	_cleanup_free_ char *dir = NULL;
	_cleanup_fd_ int fd = -1;

	if (!slash)
		dir = strdup(".");
	else
		dir = strndup(path, slash == path ? 1 : (size_t)(slash - path));
	if (!dir)
		return -ENOMEM;
	fd = openat(dirfd, dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fsync(fd) < 0)
		return -errno;
	return 0;
}

static int write_new_file(int dirfd, const char *path, const void *data, size_t len, mode_t mode)
{
	_cleanup_fd_ int fd = -1;
	int r;

	fd = openat(dirfd, path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	r = fd_write_full(fd, data, len);
	if (r < 0)
		return r;
	if (fchmod(fd, mode) < 0 || fsync(fd) < 0)
		return -errno;
	return 0;
}

static int write_atomically(int dirfd, const char *path, const void *data, size_t len, mode_t mode,
			    bool replace)
{
	char tmp[PATH_MAX];
	int n, r;

	n = snprintf(tmp, sizeof(tmp), "%s.%d.tmp", path, (int)getpid());
	if (n < 0 || (size_t)n >= sizeof(tmp))
		return -ENAMETOOLONG;
	/* A killed process with the same pid may have left this file behind. */
	if (unlinkat(dirfd, tmp, 0) < 0 && errno != ENOENT)
		return -errno;
	r = write_new_file(dirfd, tmp, data, len, mode);
	if (r == 0 && renameat2(dirfd, tmp, dirfd, path, replace ? 0 : RENAME_NOREPLACE) < 0) {
		/* NFS lacks RENAME_NOREPLACE. */
		if (errno != EINVAL || linkat(dirfd, tmp, dirfd, path, 0) < 0)
			r = -errno;
	}
	if (r < 0 || !replace)
		unlinkat(dirfd, tmp, 0);
	return r < 0 ? r : sync_parent(dirfd, path);
}

int file_replace_at(int dirfd, const char *path, const void *data, size_t len, mode_t mode)
{
	return write_atomically(dirfd, path, data, len, mode, true);
}

int file_create_at(int dirfd, const char *path, const void *data, size_t len, mode_t mode)
{
	return write_atomically(dirfd, path, data, len, mode, false);
}

int memfd_from(const char *name, const void *data, size_t len)
{
	_cleanup_fd_ int fd = memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
	int r;

	if (fd < 0)
		return -errno;
	r = fd_write_full(fd, data, len);
	if (r < 0)
		return r;
	if (lseek(fd, 0, SEEK_SET) < 0)
		return -errno;
	if (fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) < 0)
		return -errno;
	return steal_fd(&fd);
}

bool path_exists(const char *path)
{
	return syscall(SYS_faccessat2, AT_FDCWD, path, F_OK, AT_EACCESS) == 0;
}

int path_absolute(const char *path, char *ret, size_t size)
{
	const char *name = basename(path);
	char dir[PATH_MAX], plain[PATH_MAX];
	int len;

	snprintf(dir, sizeof(dir), "%.*s.", (int)(name - path), path);
	if (!realpath(dir, plain)) {
		name = path;
		*plain = '\0';
		if (*path != '/' && !getcwd(plain, sizeof(plain)))
			return -errno;
	}
	len = snprintf(ret, size, "%s%s%s", plain, strlen(plain) > 1 ? "/" : "", name);
	return (size_t)len < size ? 0 : -ENAMETOOLONG;
}

int mkdir_p(const char *path, mode_t mode)
{
	char dir[PATH_MAX];
	const size_t len = strlen(path);
	bool has_parent = false;

	if (*path != '/')
		return -EINVAL;
	if (len >= sizeof(dir))
		return -ENAMETOOLONG;
	memcpy(dir, path, len + 1);
	/* Most often few directories are missing, so cut names off the end and put them back. */
	for (;;) {
		if (mkdir(dir, mode) == 0 ? chmod(dir, mode) == 0 : errno == EEXIST) {
			if (strlen(dir) == len)
				return 0;
			dir[strlen(dir)] = '/';
			has_parent = true;
		} else if (errno == ENOENT && *dir && !has_parent) {
			*strrchr(dir, '/') = '\0';
		} else {
			return -errno;
		}
	}
}

int socket_get_int(int fd, int level, int name)
{
	socklen_t len = sizeof(int);
	int value = -1;

	return getsockopt(fd, level, name, &value, &len) < 0 ? -1 : value;
}

int socket_set_int(int fd, int level, int name, int value)
{
	return setsockopt(fd, level, name, &value, sizeof(value)) < 0 ? -errno : 0;
}

/* Returns a new stream socket, and the address of @path. */
static int unix_socket(const char *path, struct sockaddr_un *ret)
{
	const size_t len = strlen(path);
	int fd;

	if (len == 0 || len >= sizeof(ret->sun_path))
		return -ENAMETOOLONG;
	*ret = (struct sockaddr_un){.sun_family = AF_UNIX};
	memcpy(ret->sun_path, path, len + 1);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return fd < 0 ? -errno : fd;
}

int unix_listen(const char *path, mode_t mode)
{
	struct sockaddr_un a;
	_cleanup_fd_ int fd = unix_socket(path, &a);

	if (fd < 0)
		return fd;
	if (unlink(path) < 0 && errno != ENOENT)
		return -errno;
	/*
	 * fchmod() limits the mode of the socket file from the moment that bind() creates it,
	 * whatever the umask is. chmod() then restores the bits that the umask removed.
	 */
	if (fchmod(fd, mode) < 0)
		return -errno;
	if (bind(fd, (struct sockaddr *)&a, sizeof(a)) < 0)
		return -errno;
	if (chmod(path, mode) < 0 || listen(fd, SOMAXCONN) < 0)
		return -errno;
	return steal_fd(&fd);
}

int unix_connect(const char *path)
{
	struct sockaddr_un a;
	_cleanup_fd_ int fd = unix_socket(path, &a);

	if (fd < 0)
		return fd;
	if (connect(fd, (struct sockaddr *)&a, sizeof(a)) < 0)
		return -errno;
	return steal_fd(&fd);
}

ssize_t unix_send_fd(int sk, const void *buf, size_t len, int fd, int flags)
{
	union {
		struct cmsghdr align;
		char buf[CMSG_SPACE(sizeof(int))];
	} control = {0};
	struct iovec iov = {.iov_base = (void *)(uintptr_t)buf, .iov_len = len};
	struct msghdr mh = {
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control.buf,
		.msg_controllen = sizeof(control.buf),
	};
	struct cmsghdr *c = CMSG_FIRSTHDR(&mh);
	ssize_t n;

	c->cmsg_level = SOL_SOCKET;
	c->cmsg_type = SCM_RIGHTS;
	c->cmsg_len = CMSG_LEN(sizeof(int));
	memcpy(CMSG_DATA(c), &fd, sizeof(fd));
	n = TEMP_FAILURE_RETRY(sendmsg(sk, &mh, flags | MSG_NOSIGNAL));
	return n < 0 ? -errno : n;
}

ssize_t unix_receive_fd(int sk, void *buf, size_t len, int *ret_fd, int flags)
{
	union {
		struct cmsghdr header;
		char buf[CMSG_SPACE(sizeof(int))];
	} control = {0};
	struct iovec iov = {.iov_base = buf, .iov_len = len};
	struct msghdr mh = {
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control.buf,
		.msg_controllen = CMSG_LEN(sizeof(int)), /* the kernel drops further ones */
	};
	const ssize_t n = TEMP_FAILURE_RETRY(recvmsg(sk, &mh, flags | MSG_CMSG_CLOEXEC));

	*ret_fd = -1;
	if (n < 0)
		return -errno;
	if (control.header.cmsg_level == SOL_SOCKET && control.header.cmsg_type == SCM_RIGHTS &&
	    control.header.cmsg_len == CMSG_LEN(sizeof(int)))
		memcpy(ret_fd, control.buf + CMSG_LEN(0), sizeof(int));
	return n;
}

int open_resolved(int dir, const char *path, int flags, uint64_t resolve)
{
	const struct open_how how = {.flags = (unsigned int)(flags | O_CLOEXEC),
				     .resolve = resolve};
	const long fd = syscall(SYS_openat2, dir, path, &how, sizeof(how));

	return fd < 0 ? -errno : (int)fd;
}
