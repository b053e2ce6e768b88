/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes sockets with given names, and watches the job's ends of them; see stand_in.h. */
#include "job/carried/stand_in.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>
#include <linux/sockios.h>

#include "ckpt/process/snapshot.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/system/child.h"
#include "common/system/child_open.h"
#include "job/carried/private_net.h"

#define HANDSHAKE_MS 200
#define SEARCH_MS 200

static uint32_t inode_of(int fd)
{
	struct stat st;

	return fstat(fd, &st) < 0 ? 0 : (uint32_t)st.st_ino;
}

/* ----------------------------------------------------------------------------------- names */

struct binding {
	int fd;
	struct socket_name name;
};

/* Runs in a child. The user has chosen the path, so it leads only through a new, empty tmpfs. */
static int bind_in_empty_root(void *arg)
{
	struct binding *b = arg;
	char *path = b->name.text + sizeof(sa_family_t);
	const int fs = fsopen("tmpfs", 0);
	int file;

	if (fs < 0 || fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0 ||
	    fchdir(fsmount(fs, 0, 0)) < 0 || chroot(".") < 0 || chdir("/") < 0)
		return -errno;
	umask(0);
	for (char *slash = path; (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		(void)mkdir(path, 0700);
		*slash = '/';
	}
	file = bind(b->fd, &b->name.any, b->name.len) < 0 ? -1 : open(path, O_PATH | O_CLOEXEC);
	return file < 0 ? -errno : file;
}

/* Returns a socket with this name, or a negative errno. *@ret_file gets a place of its path. */
static int open_named(const struct stand_in *s, const struct socket_name *name, int *ret_file)
{
	_cleanup_fd_ int fd =
		private_net_socket(s->net, name->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK);

	if (fd < 0 || fchown(fd, s->owner.uid, s->owner.gid) < 0)
		return fd < 0 ? fd : -errno;
	if (s->facts.state < SOCKET_CONNECTED)
		socket_facts_apply(&s->facts, fd); /* IPV6_V6ONLY must precede the name */
	(void)socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (socket_name_path(name)) {
		*ret_file = child_open(bind_in_empty_root, &(struct binding){fd, *name});
		if (*ret_file < 0)
			return *ret_file;
	} else if (!socket_name_is_empty(name) && bind(fd, &name->any, name->len) < 0) {
		return -errno;
	}
	return steal_fd(&fd);
}

/* ----------------------------------------------------------------------------- connections */

/*
 * Makes a call in the user's name, because a unix socket remembers the caller. A job must not get
 * one that passes for root's. These system calls change only this thread.
 */
static int call_as_owner(const struct stand_in *s, long number, long a, long b, long c, long d)
{
	const uid_t uid = geteuid();
	const gid_t gid = getegid();
	int r = -EPERM;

	if (syscall(SYS_setresgid, -1, s->owner.gid, -1) == 0 &&
	    syscall(SYS_setresuid, -1, s->owner.uid, -1) == 0)
		r = syscall(number, a, b, c, d) < 0 ? -errno : 0;
	if (syscall(SYS_setresuid, -1, uid, -1) < 0 || syscall(SYS_setresgid, -1, gid, -1) < 0)
		abort();
	return r;
}

static int listen_as_owner(const struct stand_in *s, int fd)
{
	return call_as_owner(s, SYS_listen, fd, SOMAXCONN, 0, 0);
}

/* Connects to the path behind @file, or else to @name. */
static int connect_to(const struct stand_in *s, int fd, struct socket_name name, int file)
{
	int r;

	if (file >= 0) {
		name = (struct socket_name){sizeof(name.local), .local.sun_family = AF_UNIX};
		memcpy(name.local.sun_path, fd_link(file).s, sizeof(struct fd_link));
	}
	r = call_as_owner(s, SYS_connect, fd, (long)&name.any, name.len, 0);
	if (r != -EINPROGRESS)
		return r;
	(void)fd_poll(fd, POLLOUT, HANDSHAKE_MS);
	return connect(fd, &name.any, name.len) < 0 ? -errno : 0;
}

/* ret[0] gets the name @server, and ret[1] the name @client. */
static int join_named(const struct stand_in *s, const struct socket_name *server,
		      const struct socket_name *client, int ret[2])
{
	_cleanup_fd_ int file = -1, unused = -1;
	_cleanup_fd_ int listener = open_named(s, server, &file);
	_cleanup_fd_ int fd = listener < 0 ? listener : open_named(s, client, &unused);
	int r = fd < 0 ? fd : listen_as_owner(s, listener);

	if (r == 0)
		r = connect_to(s, fd, *server, file);
	if (r < 0)
		return r;
	(void)fd_poll(listener, POLLIN, HANDSHAKE_MS);
	ret[0] = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (ret[0] < 0)
		return -errno;
	ret[1] = steal_fd(&fd);
	return 0;
}

static int join_nameless(const struct stand_in *s, int ret[2])
{
	_cleanup_(netns_leave) int former = private_net_enter(s->net);

	if (former < 0)
		return former;
	return call_as_owner(s, SYS_socketpair, AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
			     0, (long)ret);
}

static int make_connection(struct stand_in *s)
{
	const struct socket_facts *f = &s->facts;
	const bool is_client = !socket_name_is_empty(&f->remote);
	int ends[2] = {-1, -1}, r;

	if (is_client)
		r = join_named(s, &f->remote, &f->local, ends);
	else if (!socket_name_is_empty(&f->local))
		r = join_named(s, &f->local, &f->remote, ends);
	else
		r = join_nameless(s, ends);
	if (r < 0)
		return r;
	s->fd = ends[!is_client];
	(void)socket_set_int(s->fd, IPPROTO_TCP, TCP_NODELAY, 1);
	if (f->has_ended_output)
		(void)shutdown(ends[is_client], SHUT_WR);
	return ends[is_client];
}

/* An epoll set holds no reference, and forgets a socket at its last close. */
static int make_bound(struct stand_in *s)
{
	_cleanup_fd_ int fd = open_named(s, &s->facts.local, &s->file);
	int r = fd < 0 ? fd : 0;

	if (r == 0 && s->facts.state == SOCKET_LISTENS)
		r = listen_as_owner(s, fd);
	if (r < 0)
		return r;
	s->polled = fd;
	s->fd = epoll_create1(EPOLL_CLOEXEC);
	if (s->fd < 0 ||
	    epoll_ctl(s->fd, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) < 0)
		return -errno;
	return steal_fd(&fd);
}

static int make_in(struct stand_in *s, struct private_net *net)
{
	stand_in_done(s);
	s->net = net;
	if (!net)
		return -ENOBUFS;
	return s->facts.state >= SOCKET_CONNECTED ? make_connection(s) : make_bound(s);
}

/*
 * Names that go together at home may clash here, since we make them in another order. So a
 * listener gets a net of its own, and so does a connection that has failed in the common one.
 */
int stand_in_make(struct stand_in *s, const struct socket_facts *f, struct ucred owner)
{
	int fd = -1;

	*s = STAND_IN_NONE;
	s->facts = *f;
	s->owner = owner;
	if (f->state >= SOCKET_CONNECTED)
		fd = make_in(s, private_net_common());
	if (fd < 0)
		fd = make_in(s, private_net_new());
	if (fd < 0)
		return fd;
	socket_facts_apply(f, fd);
	s->inode = inode_of(fd);
	return fd;
}

int stand_in_dial(struct stand_in *s, const struct stand_in *listener, const struct socket_facts *f)
{
	const struct socket_name none = {sizeof(sa_family_t),
					 .any.sa_family = listener->facts.family};
	_cleanup_fd_ int unused = -1;
	int r;

	*s = STAND_IN_NONE;
	s->net = private_net_ref(listener->net);
	s->owner = listener->owner;
	s->facts = f ? *f : listener->facts;
	s->facts.state = SOCKET_CONNECTED;
	s->fd = f ? open_named(s, &f->remote, &unused) : -1;
	if (s->fd < 0)
		s->fd = open_named(s, &none, &unused);
	r = s->fd < 0 ? s->fd : connect_to(s, s->fd, s->facts.local, listener->file);
	if (r < 0 || s->facts.family == AF_UNIX)
		return r;
	(void)socket_set_int(s->fd, IPPROTO_TCP, TCP_NODELAY, 1);
	s->facts.remote.len = s->facts.local.len;
	return getsockname(s->fd, &s->facts.remote.any, &s->facts.remote.len) < 0 ? -errno : 0;
}

int stand_in_listen(struct stand_in *s, int job_end)
{
	/* The job may have put any file under that number, even one whose server hangs. */
	const bool is_ours = netns_is_other(job_end) && inode_of(job_end) == s->inode;
	const int r = is_ours ? listen_as_owner(s, job_end) : -EBADF;

	if (r == 0)
		s->facts.state = SOCKET_LISTENS;
	return r;
}

struct wanted_end {
	const char *cgroup;
	uint32_t inode;
};

static int write_if_wanted(void *wanted, pid_t pid, int number, int fd)
{
	return inode_of(fd) == ((struct wanted_end *)wanted)->inode &&
	       send(fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

static int write_at_job_end(void *wanted)
{
	(void)snapshot_each_socket(((struct wanted_end *)wanted)->cgroup, write_if_wanted, wanted);
	return 0;
}

/* Only a close with unread input resets a unix connection, so a child sends us a byte. */
void stand_in_reset(struct stand_in *s, const char *cgroup)
{
	const struct sockaddr nobody = {.sa_family = AF_UNSPEC};

	if (s->facts.family != AF_UNIX) {
		(void)!connect(s->fd, &nobody, sizeof(nobody));
		return;
	}
	(void)child_call("mosix-reset", write_at_job_end, &(struct wanted_end){cgroup, s->inode},
			 SEARCH_MS);
	s->fd = fd_close(s->fd);
}

void stand_in_done(struct stand_in *s)
{
	private_net_unref(steal_ptr(s->net));
	s->fd = fd_close(s->fd);
	s->file = fd_close(s->file);
}

/* ---------------------------------------------------------------------------- the job's end */

static enum stand_in_state look_at_unix(struct stand_in *s, size_t *ret_unread)
{
	struct socket_sight end = {0};
	int r;

	if (!s->inode) {
		const bool has_hung_up = fd_poll(s->fd, 0, 0) & POLLHUP;

		r = private_net_see_unix(s->net, inode_of(s->fd), &end);
		s->inode = end.peer;
		if (!s->inode)
			return r == 0 && has_hung_up ? STAND_IN_CLOSED : STAND_IN_UNACCEPTED;
	}
	r = private_net_see_unix(s->net, s->inode, &end);
	if (r == 0)
		*ret_unread = end.unread_bytes;
	return r == -ENOENT ? STAND_IN_CLOSED : STAND_IN_HELD;
}

/* Bytes pass from the first queue to the second, so this order misses none. */
static enum stand_in_state look_at_tcp(struct stand_in *s, size_t *ret_unread)
{
	const struct flow f = socket_facts_flow(&s->facts);
	struct socket_sight end = {0};
	int unacked = 0;
	const int r =
		ioctl(s->fd, SIOCOUTQ, &unacked) < 0 ? -EIO : private_net_see_tcp(s->net, &f, &end);

	if (r < 0)
		return r == -ENOENT ? STAND_IN_CLOSED : STAND_IN_HELD;
	if (!s->inode && !end.inode && (end.state == TCP_ESTABLISHED || end.state == TCP_SYN_RECV))
		return STAND_IN_UNACCEPTED;
	if (!s->inode)
		s->inode = end.inode;
	*ret_unread = (size_t)unacked + end.unread_bytes;
	return end.inode && end.inode == s->inode ? STAND_IN_HELD : STAND_IN_CLOSED;
}

enum stand_in_state stand_in_look(struct stand_in *s, size_t *ret_unread)
{
	const struct kcmp_epoll_slot slot = {.efd = (uint32_t)s->fd, .tfd = (uint32_t)s->polled};

	*ret_unread = SIZE_MAX;
	if (s->facts.state >= SOCKET_CONNECTED)
		return s->facts.family == AF_UNIX ? look_at_unix(s, ret_unread)
						  : look_at_tcp(s, ret_unread);
	return syscall(SYS_kcmp, getpid(), getpid(), KCMP_EPOLL_TFD, s->fd, &slot) < 0 &&
			       errno == ENOENT
		       ? STAND_IN_CLOSED
		       : STAND_IN_HELD;
}

bool stand_in_has_client(const struct stand_in *s)
{
	struct epoll_event event;

	return epoll_wait(s->fd, &event, 1, 0) == 1 && event.events & EPOLLIN;
}

/* A lease would signal us with root's rights, and the job could choose that signal. */
int stand_in_make_blank(void)
{
	_cleanup_fd_ int first = memfd_create(STAND_IN_BLANK, MFD_CLOEXEC | MFD_ALLOW_SEALING);
	_cleanup_fd_ int fd = -1;

	if (first < 0 || fcntl(first, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SEAL) < 0)
		return -errno;
	fd = fd_reopen(first, O_WRONLY);
	close(steal_fd(&first));
	if (fd >= 0 && (fcntl(fd, F_SETLEASE, F_WRLCK) < 0 || fcntl(fd, F_SETOWN, 0) < 0))
		return -errno;
	return steal_fd(&fd);
}
