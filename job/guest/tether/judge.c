/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Judges the calls that the tether holds, in an inspector; see judge.h. */
#include "job/guest/tether/judge.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <linux/rtnetlink.h>

#include "ckpt/process/file_reader.h"
#include "ckpt/process/pid_cursor.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/net/interface.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/time_budget.h"
#include "job/carried/stand_in.h"
#include "job/container/device_stand_ins.h"
#include "job/container/job_spec.h"
#include "job/guest/tether/affinity_calls.h"
#include "job/guest/tether/directory_locks.h"
#include "job/guest/tether/fd_paths.h"
#include "job/guest/tether/filter.h"
#include "job/guest/tether/kills.h"
#include "job/guest/tether/mappings.h"
#include "job/guest/tether/seeks.h"

#define JUDGE_SHARE 4 /* the judge uses at most 1/JUDGE_SHARE of a CPU */

struct trial {
	const struct job_copy *copy;
	const struct held_call *call;
	struct verdict *verdict;
	const struct tether_question *question;
	struct socket_request *socket;
	struct name_query *name;
	struct msghdr message; /* of a sendmsg() */
	bool is_carriable;     /* the deputy could have such a socket */
	union {
		struct sockaddr any;
		union socket_address ip;
		struct sockaddr_un local;
		char text[sizeof(struct sockaddr_un) + 1]; /* so that a path ends */
	} address;
	size_t address_len;
};

__attribute__((format(printf, 2, 3))) static void pull(struct trial *t, const char *fmt, ...)
{
	struct verdict *v = t->verdict;
	pid_t inner = 0;
	va_list ap;
	size_t len;

	(void)proc_ns_pid(t->call->tid, &inner);
	len = (size_t)snprintf(v->text, sizeof(v->text), "process %d ", (int)inner);
	va_start(ap, fmt);
	vsnprintf(v->text + len, sizeof(v->text) - len, fmt, ap);
	va_end(ap);
	v->kind = VERDICT_PULL;
}

/* ------------------------------------------------------------------------------- sockets */

/* Names a unix socket by its directory, instead of a descriptor's @link and the @rest of a path. */
static bool spell_out(struct lane_call *to, const char *link, const char *rest)
{
	const ssize_t len = readlink(link, to->directory, sizeof(to->directory) - strlen(rest) - 2);
	char *name;

	if (len <= 0 || *to->directory != '/')
		return false;
	memcpy(to->directory + len, rest, strlen(rest) + 1);
	name = strrchr(to->directory, '/') + 1;
	if (!*name || strlen(name) >= sizeof(to->address.local.sun_path))
		return false;
	to->address = (struct socket_name){sizeof(to->address.local), .local.sun_family = AF_UNIX};
	memcpy(to->address.local.sun_path, name, strlen(name));
	*name = '\0';
	return true;
}

/* Follows pull(), and spares the job that if its deputy can make the call. */
static void carry(struct trial *t)
{
	const char *path = t->address.text + offsetof(struct sockaddr_un, sun_path);
	struct proc_path link;

	if (t->is_carriable)
		socket_request_complete(t->socket, t->copy, t->call, &t->address, t->address_len);
	/* The deputy has other descriptors, and a socket keeps the name to which it is bound. */
	if (t->address.any.sa_family == AF_UNIX && fd_path_take(t->call->tid, &path, &link) &&
	    (t->call->number != SYS_connect || !spell_out(&t->socket->call, link.s, path)))
		return;
	if (t->socket->inode)
		t->verdict->kind = VERDICT_SOCKET;
}

static bool has_protocol(const struct trial *t, const char *start)
{
	return strncmp(held_call_protocol(t->call).s, start, strlen(start)) == 0;
}

static bool read_address(struct trial *t, uint64_t place, uint32_t len)
{
	memset(&t->address, 0, sizeof(t->address));
	t->address_len = MIN(len, sizeof(t->address.local));
	return len > sizeof(sa_family_t) &&
	       held_call_read(t->call, place, &t->address, t->address_len);
}

static bool has_ip_address(const struct trial *t)
{
	return t->address.any.sa_family == AF_INET || t->address.any.sa_family == AF_INET6;
}

/* Puts the IP address into @ret. Returns true if it is one that every machine has. */
static bool is_this_machine(const struct trial *t, struct service *ret)
{
	const struct in6_addr *v6 = &t->address.ip.in6.sin6_addr;
	const bool is_v6 = t->address.any.sa_family == AF_INET6;

	if (is_v6 && !IN6_IS_ADDR_V4MAPPED(v6)) {
		ret->name_len = sizeof(*v6);
		memcpy(ret->name, v6, ret->name_len);
		return IN6_IS_ADDR_LOOPBACK(v6) || IN6_IS_ADDR_UNSPECIFIED(v6);
	}
	ret->name_len = sizeof(struct in_addr);
	memcpy(ret->name, is_v6 ? (const void *)&v6->s6_addr32[3] : &t->address.ip.in.sin_addr,
	       ret->name_len);
	return ret->name[0] == IN_LOOPBACKNET || le_get32(ret->name) == INADDR_ANY;
}

/* Copies the start of a single datagram. Returns its whole length, or -1. */
static ssize_t read_datagram(const struct trial *t, uint8_t *ret, size_t room)
{
	const uint64_t *args = t->call->args;
	struct iovec parts[16] = {{(void *)(uintptr_t)args[1], args[2]}};
	const size_t count = t->call->number == SYS_sendmsg ? t->message.msg_iovlen : 1;
	size_t len = 0;

	if (t->call->number != SYS_sendto &&
	    (t->call->number != SYS_sendmsg || count > ARRAY_SIZE(parts) ||
	     !held_call_read(t->call, (uintptr_t)t->message.msg_iov, parts,
			     count * sizeof(*parts))))
		return -1;
	for (const struct iovec *p = parts; p < parts + count; len += p++->iov_len)
		if (p->iov_len > UINT16_MAX ||
		    (len < room && !held_call_read(t->call, (uintptr_t)p->iov_base, ret + len,
						   MIN(p->iov_len, room - len))))
			return -1;
	return (ssize_t)len;
}

/*
 * Returns false if the job itself has the service. Otherwise the job must go if home has that. If
 * home has not, a stranger here must not get the call, which ends as if nobody had the service.
 */
static bool needs_home(struct trial *t)
{
	struct verdict *v = t->verdict;
	const enum service_owner here = listening_owner(&v->service, t->copy->cgroup);

	if (here == SERVICE_OF_JOB)
		return false;
	v->cause = PULL_SERVER;
	if (here != SERVICE_OF_NODE)
		return true;
	v->result =
		v->service.kind == SERVICE_UDP ? (int)read_datagram(t, nullptr, 0) : -ECONNREFUSED;
	v->meets_stranger = v->result != -1;
	/* The later datagrams of a connected socket are not held. */
	if (!v->meets_stranger)
		v->service.kind = SERVICE_NONE;
	return true;
}

static const char *verb(const struct trial *t)
{
	return t->call->number == SYS_connect ? "connects" : "sends";
}

/* The reply needs a port, which the send would have given to the socket. */
static bool take_datagram(struct trial *t, int fd)
{
	struct name_query *n = t->name;
	const ssize_t len = read_datagram(t, n->query.bytes, sizeof(n->query.bytes));
	const struct in6_addr server = socket_address_ip(&n->query.server);
	struct in6_addr own = socket_address_ip(&n->client);
	socklen_t size = sizeof(n->client);

	if (address_is_any(&own))
		own = server;
	/* Root forges the reply, so that must not leave this machine. */
	if (!address_is_loopback(&server) || !address_is_loopback(&own))
		return false;
	if (len <= 0 || (size_t)len > sizeof(n->query.bytes) ||
	    (!n->client.in.sin_port && (bind(fd, &n->client.sa, sizeof(n->client)) < 0 ||
					getsockname(fd, &n->client.sa, &size) < 0)))
		return false;
	n->client = socket_address_make(&own, n->client.in.sin_port);
	n->len = (size_t)len;
	return true;
}

static bool can_replace(struct trial *t, int fd)
{
	struct name_query *n = t->name;
	socklen_t size = sizeof(n->timeout);

	n->is_nonblocking = held_call_is_nonblocking(t->call);
	(void)getsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &n->timeout, &size);
	return !n->client.in.sin_port &&
	       socket_request_is_sole(t->copy, t->call, &n->closes_on_exec);
}

/* Returns false if name_queries.h cannot take this call of a UDP socket. */
static bool take_query(struct trial *t)
{
	_cleanup_fd_ int fd = socket_request_copy_fd(t->call);
	const struct in6_addr server = socket_address_ip(&t->address.ip);
	struct name_query *n = t->name;
	socklen_t size = sizeof(n->client);

	if (ntohs(t->address.ip.in.sin_port) != DNS_PORT ||
	    getsockname(fd, &n->client.sa, &size) < 0)
		return false;
	n->query.server = socket_address_make(&server, htons(DNS_PORT));
	n->is_replaced = netns_is_other(fd);
	if (!n->is_replaced &&
	    !(t->call->number == SYS_connect ? can_replace : take_datagram)(t, fd))
		return false;
	*t->verdict = (struct verdict){.kind = VERDICT_QUERY};
	return true;
}

static bool has_query_socket(const struct trial *t)
{
	_cleanup_fd_ int fd = t->question->has_query_sockets && has_protocol(t, "UDP")
				      ? socket_request_copy_fd(t->call)
				      : -1;

	return fd >= 0 && netns_is_other(fd);
}

/* The job may tell its clients what it learns, and it would listen at home. */
static void pull_for_address(struct trial *t)
{
	if (t->copy->spec->user_placed)
		return;
	pull(t, "asks for the addresses of this machine");
	t->verdict->cause = PULL_LISTENS;
}

/* getaddrinfo() sends this only to sort its results. A list of addresses needs the links too. */
static bool is_sorting_request(const struct trial *t)
{
	struct nlmsghdr h = {};

	return t->call->number == SYS_sendto &&
	       read_datagram(t, (uint8_t *)&h, sizeof(h)) == NLMSG_SPACE(sizeof(struct rtgenmsg)) &&
	       h.nlmsg_type == RTM_GETADDR;
}

static void judge_netlink(struct trial *t)
{
	_cleanup_fd_ int fd = socket_request_copy_fd(t->call);

	if (socket_get_int(fd, SOL_SOCKET, SO_PROTOCOL) == NETLINK_ROUTE && !is_sorting_request(t))
		pull_for_address(t);
}

static void judge_ip_connect(struct trial *t)
{
	struct service *s = &t->verdict->service;
	const unsigned int port = ntohs(t->address.ip.in.sin_port);
	bool is_udp;

	/* A socket of the private net reaches only the name server. */
	if (has_query_socket(t)) {
		if (!take_query(t))
			*t->verdict = (struct verdict){VERDICT_DONE, .result = -ENETUNREACH};
		return;
	}
	/* Such a connection would keep the job from coming home later. */
	t->verdict->dials_out = !is_this_machine(t, s) && t->call->number == SYS_connect && port &&
				port != DNS_PORT;
	if (t->verdict->dials_out && t->question->may_need_home)
		pull(t, "connects to another machine, and has sockets or inherited files at home");
	else if (!is_this_machine(t, s) && t->call->number == SYS_connect && has_protocol(t, "UDP"))
		pull_for_address(t);
	if (!is_this_machine(t, s) || !port)
		return;
	is_udp = has_protocol(t, "UDP");
	s->kind = is_udp ? SERVICE_UDP : SERVICE_TCP;
	s->number = port;
	if (!(is_udp || has_protocol(t, "TCP")) || !needs_home(t) || (is_udp && take_query(t)))
		return;
	pull(t, "%s to %s port %u of localhost", verb(t), is_udp ? "UDP" : "TCP", port);
	carry(t);
}

struct lookup {
	int root;
	char path[2 * PATH_MAX];
	struct stat st;
	struct statfs fs;
};

static int look_up(void *arg)
{
	struct lookup *l = arg;
	_cleanup_fd_ int fd = open_resolved(l->root, l->path, O_PATH, RESOLVE_IN_ROOT);

	return fd < 0 || fstat(fd, &l->st) < 0 || fstatfs(fd, &l->fs) < 0 ? -ENOENT : 0;
}

/*
 * True if the caller finds a file of this @type under @name, from its descriptor @dir. Looks with
 * the user's rights. The job's own /run and /dev/shm do not count.
 */
static bool find_file(const struct trial *t, int dir, const char *name, mode_t type,
		      struct stat *ret)
{
	struct proc_path start = dir == AT_FDCWD ? proc_path(t->call->tid, "cwd")
						 : proc_path(t->call->tid, "fd/%d", dir);
	const bool has_start = fd_path_take(t->call->tid, &name, &start) || *name != '/';
	_cleanup_fd_ int root = open(proc_path(t->call->tid, "root").s, O_PATH | O_CLOEXEC);
	struct lookup l = {.root = root};
	const ssize_t len = has_start ? readlink(start.s, l.path, PATH_MAX) : 0;

	if (root < 0 || len < 0)
		return false;
	snprintf(l.path + len, sizeof(l.path) - (size_t)len, "%s%s", *name ? "/" : "", name);
	if (file_reader_as_user(look_up, &l) < 0)
		return false;
	*ret = l.st;
	return (l.st.st_mode & S_IFMT) == type && l.fs.f_type != TMPFS_MAGIC;
}

static void judge_unix_connect(struct trial *t)
{
	const char *name = t->address.text + offsetof(struct sockaddr_un, sun_path);
	struct service *s = &t->verdict->service;
	struct stat st;

	/* A locked child cannot come home, so it uses its own socket like any other job. */
	if (t->copy->spec->parent && !t->copy->spec->lock && strcmp(name, CONF_CONTROL_SOCK) == 0) {
		pull(t, "talks to mosixd");
	} else if (*name && find_file(t, AT_FDCWD, name, S_IFSOCK, &st)) {
		s->kind = SERVICE_FILE;
		s->number = (uint32_t)st.st_ino;
		s->device = file_kernel_dev(st.st_dev);
		t->verdict->cause = PULL_SERVER;
		/* Whoever has bound this very file here is the server. */
		if (listening_owner(s, nullptr) == SERVICE_ABSENT)
			pull(t, "%s to the unix socket %s", verb(t), name);
	} else if (!*name) {
		s->kind = SERVICE_ABSTRACT;
		s->name_len = t->address_len - offsetof(struct sockaddr_un, sun_path);
		memcpy(s->name, name, s->name_len);
		if (needs_home(t))
			pull(t, "%s to the unix socket @%s", verb(t), name + 1);
	}
	if (t->verdict->kind == VERDICT_PULL && strcmp(name, CONF_CONTROL_SOCK) != 0)
		carry(t);
}

static void judge_ip_bind(struct trial *t)
{
	struct service *s = &t->verdict->service;
	const unsigned int port = ntohs(t->address.ip.in.sin_port);
	const bool is_anywhere = is_this_machine(t, s);
	char text[INET6_ADDRSTRLEN] = "";

	if (!is_anywhere) {
		s->kind = SERVICE_ADDRESS;
		inet_ntop(s->name_len == sizeof(struct in_addr) ? AF_INET : AF_INET6, s->name, text,
			  sizeof(text));
		if (listening_owner(s, NULL) == SERVICE_ABSENT) {
			pull(t, "binds to the address %s", text);
			return;
		}
	}
	if (t->copy->spec->user_placed && is_anywhere && t->question->has_dialled_home)
		pull(t, "binds a socket, at which a program of its home may call back");
	if (t->copy->spec->user_placed)
		return;
	/* The job may bind only to connect, and could not come home for that. */
	if (t->question->has_dialled_out && !memcmp(s->name, &in6addr_any, s->name_len))
		t->is_carriable = false;
	/* UDP has no listen(). */
	if (port)
		pull(t, "binds to port %u", port);
	else if (is_anywhere && has_protocol(t, "UDP"))
		pull(t, "binds to a free UDP port");
	else if (is_anywhere && t->is_carriable && t->copy->spec->automatic)
		pull(t, "binds to a free port");
	if (t->verdict->kind == VERDICT_PULL && is_anywhere && t->copy->spec->automatic)
		carry(t);
}

static void judge_unix_bind(struct trial *t)
{
	const char *name = t->address.text + offsetof(struct sockaddr_un, sun_path);
	char path[sizeof(t->address)];

	pull(t, "binds to the unix socket %s%s", *name ? "" : "@", name + !*name);
	snprintf(path, sizeof(path), "%s", name);
	if (t->copy->spec->automatic &&
	    (!*name || find_file(t, AT_FDCWD, dirname(path), S_IFDIR, &(struct stat){0})))
		carry(t);
}

/* The kernel gives the right error for any other call on a stand-in. */
static void judge_stand_in(struct trial *t)
{
	const enum socket_state state = t->socket->call.socket.state;

	if (t->call->number == SYS_listen && (state == SOCKET_BOUND || state == SOCKET_LISTENS)) {
		pull(t, "listens on a socket that it has bound");
		carry(t);
	} else if (t->call->number == SYS_connect && state == SOCKET_BOUND &&
		   read_address(t, t->call->args[1], (uint32_t)t->call->args[2])) {
		pull(t, "connects a socket that it has bound");
		if (t->address.any.sa_family == AF_UNIX || is_this_machine(t, &(struct service){0}))
			carry(t);
	}
	t->verdict->must_wait = true;
}

static void judge_connect(struct trial *t)
{
	t->verdict->is_datagram = t->call->number != SYS_connect &&
				  (has_ip_address(t) || t->address.any.sa_family == AF_UNIX);
	if (has_ip_address(t))
		judge_ip_connect(t);
	else if (t->address.any.sa_family == AF_UNIX)
		judge_unix_connect(t);
	else if (t->address.any.sa_family == AF_NETLINK)
		judge_netlink(t);
}

/* Home is asked about one server only, so a batch for several needs home in any case. */
static void judge_messages(struct trial *t)
{
	const size_t count =
		t->call->number == SYS_sendmmsg ? MIN((uint32_t)t->call->args[2], IOV_MAX) : 1;
	struct msghdr *m = &t->message;

	for (size_t i = 0; i < count; i++) {
		const typeof(t->address) former = t->address;

		if (!held_call_read(t->call, t->call->args[1] + i * sizeof(struct mmsghdr), m,
				    sizeof(*m)) ||
		    !read_address(t, (uintptr_t)m->msg_name, m->msg_namelen) ||
		    !memcmp(former.text, t->address.text, sizeof(former.text)))
			continue;
		if (t->verdict->kind == VERDICT_GO_ON)
			judge_connect(t);
		else
			t->verdict->service.kind = SERVICE_NONE;
	}
}

static void judge_socket_call(struct trial *t)
{
	const int number = t->call->number;
	const uint64_t *address = &t->call->args[number == SYS_sendto ? 4 : 1];

	t->is_carriable = number != SYS_sendto && job_copy_carries(t->copy) &&
			  !has_protocol(t, "UDP") && socket_request_begin(t->socket, t->call) &&
			  (t->socket->is_stand_in || t->socket->call.socket.state == SOCKET_NEW);
	if (t->socket->is_stand_in) {
		judge_stand_in(t);
	} else if (number == SYS_listen) {
		if (!t->copy->spec->user_placed && *held_call_protocol(t->call).s) {
			pull(t, "listens for clients");
			t->verdict->cause = PULL_LISTENS;
		}
	} else if (!read_address(t, address[0], (uint32_t)address[1])) {
		return;
	} else if (number != SYS_bind) {
		judge_connect(t);
	} else if (has_ip_address(t)) {
		judge_ip_bind(t);
	} else if (t->address.any.sa_family == AF_UNIX &&
		   (!t->copy->spec->user_placed || t->question->has_dialled_home)) {
		judge_unix_bind(t);
	}
}

/* ------------------------------------------------------------ what a family shares at home */

static bool names_kept(const struct trial *t, const char *name)
{
	char target[sizeof(STAND_IN_BLANK_LINK)] = "";
	struct proc_path link;

	return fd_path_take(t->call->tid, &name, &link) && !*name &&
	       readlink(link.s, target, sizeof(target) - 1) > 0 &&
	       strcmp(target, STAND_IN_BLANK_LINK) == 0;
}

/* The argument @path follows that for the directory, if the call has one. */
static void judge_path(struct trial *t, int path)
{
	const int dir = path ? (int)t->call->args[0] : AT_FDCWD;
	char name[PATH_MAX] = "";
	struct stat st = {};

	(void)held_call_read(t->call, t->call->args[path], name, sizeof(name) - 1);
	if (names_kept(t, name))
		pull(t, "uses the inherited descriptor %s", name);
	if (t->verdict->kind || traps_find_path(t->call->number) >= 0)
		return;
	/* The jobserver of make is empty here, which is right: the job has a token without it. */
	if (!strstr(name, "/GMfifo") && find_file(t, dir, name, S_IFIFO, &st)) {
		pull(t, "opens the named pipe %s", name);
	} else if (device_stand_in_is(&st)) {
		pull(t, "opens the device %s", name);
		t->verdict->cause = PULL_DEVICE;
	}
}

bool tether_is_ipc_call(int number)
{
	return number == SYS_semtimedop || (number >= SYS_shmget && number <= SYS_shmctl) ||
	       (number >= SYS_semget && number <= SYS_msgctl);
}

/* ------------------------------------------------------------------------------- signals */

/*
 * True if the job has a process @pid, or has had one since its PIDs last came round. A signal for a
 * child that has gone must not reach the process of home that happens to have its number.
 */
static bool is_own_pid(const struct job_copy *c, uint32_t pid)
{
	const uint32_t first = job_spec_first_pid(c->spec);
	uint32_t next;

	if (path_exists(job_copy_proc_path(c, pid, "").s) || pid_cursor_peek(c->init, &next) < 0)
		return true;
	return next >= first ? pid >= first && pid < next : pid >= first || pid < next;
}

/* A node with fewer PIDs than home starts the job without a placeholder. */
static bool is_placeholder(const struct job_copy *c, uint32_t pid)
{
	_cleanup_free_ char *comm = NULL;

	return pid == c->spec->parent_pid &&
	       file_read_at(AT_FDCWD, job_copy_proc_path(c, pid, "comm").s, 32, &comm, NULL) == 0 &&
	       strcmp(comm, INIT_PLACEHOLDER_NAME "\n") == 0;
}

static bool is_in_job_namespace(const struct job_copy *c, const struct held_call *call)
{
	return tasks_namespace(call->tid, "pid") == tasks_namespace(c->init, "pid");
}

static bool is_for_home(const struct job_copy *c, const struct held_call *call)
{
	const bool is_group = (pid_t)call->args[0] < 0;
	const uint32_t pid = is_group ? -(uint32_t)call->args[0] : (uint32_t)call->args[0];
	uid_t uid;

	/* The deputy has the rights of the job's user, which a process of root's job may have shed.
	 */
	if (!c->spec->pids || pid <= 1 || pid > INT32_MAX || (uint32_t)call->args[1] >= NSIG ||
	    proc_uid(call->tid, &uid) < 0 || uid != c->spec->uid || !is_in_job_namespace(c, call))
		return false;
	/* The caller of a restored job is not the one that it remembers. */
	if (c->spec->restore_file && !c->spec->parent && pid == c->spec->parent_pid)
		return false;
	return is_placeholder(c, pid) || !is_own_pid(c, pid);
}

/* Returns the last number of a line of /proc/PID/status: that of the process's own namespace. */
static uint32_t inner_number(struct proc_path path, const char *label)
{
	_cleanup_free_ char *status = NULL;
	char *line = file_read_at(AT_FDCWD, path.s, 1u << 16, &status, NULL) < 0
			     ? NULL
			     : strstr(status, label);

	if (!line)
		return 0;
	*strchrnul(line + 1, '\n') = '\0';
	return (uint32_t)number_after(strrchr(line, '\t'), "", 10);
}

/* Judges what an automatic child does with process groups. Leaves all else VERDICT_GO_ON. */
static void judge_group(struct trial *t)
{
	const struct held_call *call = t->call;
	const uint32_t first = t->copy->spec->pid, pid = (uint32_t)call->args[0];
	const uint32_t shared =
		inner_number(job_copy_proc_path(t->copy, first, "status"), "\nNSpgid:\t");
	const struct proc_path own = proc_path(call->tid, "status");
	uid_t uid;

	if (!shared || proc_uid(call->tid, &uid) < 0 || uid != t->copy->spec->uid ||
	    !is_in_job_namespace(t->copy, call))
		return;
	if (call->number == SYS_kill) {
		if ((pid ? -pid : inner_number(own, "\nNSpgid:\t")) == shared &&
		    (uint32_t)call->args[1] < NSIG)
			t->verdict->kind = VERDICT_GROUP;
	} else if (shared != first && inner_number(own, "\nNStgid:\t") == first) {
		const uint32_t group = (uint32_t)call->args[1];

		if (call->number == SYS_setsid ||
		    ((!pid || pid == first) && (!group || group == first)))
			t->verdict->kind = VERDICT_LEADS;
	}
}

/* No job can move while such a process shares its parent's memory, as LeakSanitizer's does. */
static void judge_tracer(struct trial *t)
{
	struct proc_stat st;

	if (proc_stat(t->call->tid, &st) == 0 && !tasks_is_memory_shared(t->call->tid, st.parent))
		pull(t, t->call->number == SYS_ptrace
				? "begins to trace a process"
				: "switches random addresses off, as a debugger does");
}

static bool is_message(const struct held_call *call)
{
	return call->number == SYS_sendmsg || call->number == SYS_sendmmsg;
}

static void judge_network_call(struct trial *t)
{
	if (t->call->number == SYS_ioctl)
		pull_for_address(t);
	else if (t->call->number == SYS_setsockopt)
		judge_netlink(t);
	else if (is_message(t->call))
		judge_messages(t);
	else
		judge_socket_call(t);
}

static int judge_as_user(struct trial *t)
{
	const struct file_user user = job_spec_user(t->copy->spec);
	const int r = file_reader_become(&user);

	if (r == 0 && (t->call->number == SYS_open || t->call->number == SYS_openat))
		judge_path(t, t->call->number == SYS_openat);
	else if (r == 0 && traps_find_path(t->call->number) >= 0)
		judge_path(t, traps_find_path(t->call->number));
	else if (r == 0 && t->call->number == SYS_mmap)
		mapping_judge(t->copy, t->call, t->verdict);
	/* A process with a network namespace of its own has its own "this machine". */
	else if (r == 0 && tasks_namespace(t->call->tid, "net") == tasks_namespace(getpid(), "net"))
		judge_network_call(t);
	file_user_become_root();
	return r;
}

/* Linux drops the pages of a file that has changed when anybody asks for its attributes. */
static void refresh_source(const struct held_call *call)
{
	const int fd = (int)call->args[call->number == SYS_sendfile];

	(void)stat(proc_path(call->tid, "fd/%d", fd).s, &(struct stat){});
}

static int judge_call(const struct job_copy *c, const struct tether_question *q,
		      struct judgement *ret)
{
	const struct held_call *call = &q->call;
	struct trial t = {.copy = c,
			  .call = call,
			  .question = q,
			  .verdict = &ret->verdict,
			  .socket = &ret->socket,
			  .name = &ret->name};

	FAIL_POINT("tether/judge");
	if (call->number == SYS_kill || call->number == SYS_setsid || call->number == SYS_setpgid) {
		if (c->spec->automatic)
			judge_group(&t);
		if (call->number == SYS_kill && !t.verdict->kind && kills_carry_out(c, call))
			t.verdict->kind = VERDICT_DONE;
		if (call->number == SYS_kill && !t.verdict->kind && is_for_home(c, call))
			t.verdict->kind = VERDICT_SIGNAL;
	} else if (call->number == SYS_pidfd_open) {
		if (is_for_home(c, call) && !is_placeholder(c, (uint32_t)call->args[0]))
			t.verdict->kind = VERDICT_SIGNAL;
	} else if (call->number == SYS_sendfile || call->number == SYS_copy_file_range ||
		   (call->number == SYS_splice && call->args[1])) {
		refresh_source(call);
	} else if (call->number == AWAITED_SEARCH) {
		awaited_input_search(&ret->input, c->cgroup);
	} else if (awaited_input_is_call(call->number) && !tether_filter_is_address_call(c, call)) {
		awaited_input_add(&ret->input, call);
	} else if (seek_is_call(call->number)) {
		if (!seek_prepare(call) && q->is_for_deputy)
			t.verdict->kind = VERDICT_CALL;
	} else if (call->number == SYS_flock) {
		if (directory_lock_needs_home(call, t.verdict->text))
			t.verdict->kind = VERDICT_PULL;
	} else if (call->number == SYS_getsockopt) {
		errno = 0;
		if (socket_request_tell_peer(c, call, &q->peer))
			t.verdict->kind = VERDICT_DONE;
		else if (errno == EACCES) /* only root may write to an undumpable process */
			pull(&t, "asks who is at the other end of a socket");
	} else if (is_message(call) && q->may_pass_extras && socket_request_has_extras(call)) {
		t.verdict->must_wait = true;
		pull(&t, "passes a descriptor, credentials or urgent data through a socket");
	} else if (is_message(call)) {
		return tether_filter_holds_sockets(c) ? judge_as_user(&t) : 0;
	} else if (call->number == SYS_ptrace || call->number == SYS_personality) {
		judge_tracer(&t);
	} else if (call->number == SYS_sched_getaffinity || call->number == SYS_sched_setaffinity) {
		if (affinity_call_make(c, call, &t.verdict->result))
			t.verdict->kind = VERDICT_DONE;
		else if (!job_copy_is_at_home(c))
			pull(&t, "needs the CPUs of its home for sched_%saffinity()",
			     call->number == SYS_sched_getaffinity ? "get" : "set");
	} else if (call->number == SYS_inotify_add_watch) {
		pull(&t, "watches a file with inotify");
	} else if (tether_is_ipc_call(call->number)) {
		if (tasks_namespace(call->tid, "ipc") == tasks_namespace(c->init, "ipc"))
			pull(&t, "uses System V IPC%s",
			     c->spec->automatic ? "" : " without --own-ipc");
	} else {
		return judge_as_user(&t);
	}
	return 0;
}

static int64_t cpu_usec_of(const struct rusage *u)
{
	return (u->ru_utime.tv_sec + u->ru_stime.tv_sec) * 1000000 + u->ru_utime.tv_usec +
	       u->ru_stime.tv_usec;
}

static int judge(const struct job_copy *c, const void *question, void *answer)
{
	static struct time_budget budget;
	static int64_t booked_usec;
	struct rusage own, probes;
	int64_t used_usec;

	if (getrusage(RUSAGE_SELF, &own) == 0 && getrusage(RUSAGE_CHILDREN, &probes) == 0) {
		used_usec = cpu_usec_of(&own) + cpu_usec_of(&probes);
		time_budget_spend(&budget, used_usec - booked_usec, JUDGE_SHARE);
		booked_usec = used_usec;
	}
	if (time_budget_wait(&budget))
		usleep((useconds_t)time_budget_wait(&budget));
	return judge_call(c, question, answer);
}

const struct inspection tether_judge = {"mosix-tether", judge, sizeof(struct tether_question),
					sizeof(struct judgement), INSPECTOR_READS_PIDS};
