/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mounts the served /proc, and runs its thread; see served.h. */
#include "job/guest/proc/served.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "ckpt/process/family_helpers.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "common/system/child.h"
#include "job/guest/proc/node.h"
#include "job/guest/proc/of_home.h"
#include "job/guest/thread.h"

enum { HIDDEN_ID = FUSE_ROOT_ID + 1, SYS_ID };
constexpr uint32_t TRANSFER_BYTES = 4096;
constexpr size_t NAMES_MAX = 256;
constexpr size_t NAME_BYTES = 40;
constexpr uint32_t FAMILY_ENTRY_NSEC = 50'000'000; /* the process may become a deputy */
constexpr mode_t DIRECTORY = S_IFDIR | 0555;

static struct {
	const struct job_copy *copy;
	int device, root, error;
	int to_loop;
	bool is_attached;
	uint32_t links;                    /* of home, that were looked up */
	char names[NAMES_MAX][NAME_BYTES]; /* by node.number */
	union {
		struct passed_request request; /* a successor answers it, unless its opcode is 0 */
		char bytes[FUSE_MIN_READ_BUFFER];
	} taken;
} served;

/* ------------------------------------------------------------------ the thread */

struct link_text {
	char s[sizeof("../" OWN_PROC_NAME "/4194304/") + NAME_BYTES];
};

static struct link_text link_of(union node n)
{
	const unsigned int number = n.number;
	struct link_text link;

	if (n.kind == NODE_NAME)
		snprintf(link.s, sizeof(link.s), OWN_PROC_NAME "/%s", served.names[number]);
	else if (n.tid)
		snprintf(link.s, sizeof(link.s), "../" OWN_PROC_NAME "/%u/%s", number,
			 served.names[n.tid - 1]);
	else
		snprintf(link.s, sizeof(link.s), OWN_PROC_NAME "/%u", number);
	return link;
}

/* A link has the owner and time of its target, and is gone with that. So is a deputy's file. */
static int describe(union node n, struct fuse_attr *ret)
{
	const struct link_text link = n.kind == NODE_FIXED ? (struct link_text){} : link_of(n);
	const char *hidden = strstr(link.s, OWN_PROC_NAME);
	const bool is_link = n.kind == NODE_NAME || n.kind == NODE_OWN;
	struct stat st;

	if (fstatat(served.copy->proc, hidden ? hidden + sizeof(OWN_PROC_NAME) : "", &st,
		    AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW) < 0)
		return -ENOENT;
	*ret = node_describe(
		n, is_link ? S_IFLNK | 0777 : process_files[n.file].mode,
		(struct process_answer){0, st.st_uid, st.st_gid, .time = (uint32_t)st.st_mtime});
	if (is_link)
		ret->size = strlen(link.s);
	return 0;
}

/* Returns the place of @name in served.names, or -ENOENT if the kernel's /proc lacks its @path. */
static int keep_name(const char *name, const char *path)
{
	size_t i = 0;

	while (i < NAMES_MAX && *served.names[i] && strcmp(served.names[i], name) != 0)
		i++;
	if (i == NAMES_MAX || strlen(name) >= NAME_BYTES ||
	    faccessat(served.copy->proc, path, F_OK, AT_SYMLINK_NOFOLLOW) < 0)
		return -ENOENT;
	strlcpy(served.names[i], name, NAME_BYTES);
	return (int)i;
}

/* Returns 0 if the kernel's /proc lacks the name. */
static uint64_t find_name(const char *name)
{
	int place;

	if (strcmp(name, OWN_PROC_NAME) == 0)
		return HIDDEN_ID;
	if (strcmp(name, "sys") == 0)
		return SYS_ID;
	place = keep_name(name, name);
	return place < 0 ? 0 : (union node){.kind = NODE_NAME, .number = (uint8_t)place}.id;
}

static int64_t parse_pid(const char *name)
{
	return *name == '0' ? -EINVAL : number_parse(name, 1, NODE_NUMBER_MAX);
}

/* Whether a process of home exists shows only when it is used. That saves a round trip. */
static int look_up_at_top(const struct fuse_in_header *h, const char *name,
			  struct fuse_entry_out *ret)
{
	const Mosix__JobSpec *spec = served.copy->spec;
	const int64_t pid = parse_pid(name);
	union node n = {.kind = NODE_OWN, .number = (uint32_t)pid & NODE_NUMBER_MAX};

	if (pid < 0)
		n.id = find_name(name);
	ret->nodeid = n.id;
	/* Once the job's process has ended, one of home may have its PID. */
	ret->entry_valid = pid < 0 || node_is_in_block(spec, (uint32_t)pid) ? INT32_MAX : 1;
	if (!n.id || describe(n, &ret->attr) < 0) {
		if (ret->entry_valid > 1 || !node_sees_home(served.copy, h))
			return -ENOENT;
	} else if (pid < 0 || !job_copy_may_spread(served.copy)) {
		return 0;
	} else if (family_helper_runs_deputy(job_copy_proc_path(served.copy, n.number, "exe")) &&
		   node_sees_home(served.copy, h)) {
		n.is_deputy = true; /* not cached, because it may yet execute the program itself */
	} else {
		ret->entry_valid = 0;
		ret->entry_valid_nsec = FAMILY_ENTRY_NSEC;
		return 0;
	}
	n.kind = NODE_OF_HOME;
	*ret = (struct fuse_entry_out){
		.nodeid = n.id, .attr = node_describe(n, DIRECTORY, (struct process_answer){})};
	return 0;
}

/* All but the accounts are the deputy's own. */
static int look_up_of_deputy(union node n, const char *name, struct fuse_entry_out *ret)
{
	const int place = keep_name(name, job_copy_proc_path(served.copy, n.number, name).s);

	if (place < 0)
		return place;
	n = (union node){.kind = NODE_OWN, .number = n.number, .tid = (uint8_t)place + 1u};
	*ret = (struct fuse_entry_out){.nodeid = n.id, .entry_valid = INT32_MAX};
	return describe(n, &ret->attr);
}

static int look_up_of_home(union node n, const char *name, struct fuse_entry_out *ret)
{
	const int64_t tid = parse_pid(name);
	uint8_t file = n.tid ? PROCESS_THREADS + 1 : PROCESS_THREADS;

	if (n.file == PROCESS_THREADS) {
		if (tid < 0)
			return -ENOENT;
		n.tid = (uint32_t)tid & NODE_NUMBER_MAX;
		n.file = PROCESS_ITSELF;
	} else {
		while (file < PROCESS_FILES && strcmp(process_files[file].name, name) != 0)
			file++;
		if (n.is_deputy && (file == PROCESS_FILES || !process_files[file].is_account))
			return look_up_of_deputy(n, name, ret);
		if (file == PROCESS_FILES)
			return -EACCES; /* if the process exists */
		n.file = file & 0x1fu;
	}
	if (S_ISLNK(process_files[n.file].mode))
		n.version = ++served.links & NODE_VERSION_MAX;
	*ret = (struct fuse_entry_out){
		.nodeid = n.id,
		.entry_valid = S_ISLNK(process_files[n.file].mode) ? 0 : INT32_MAX,
		.attr = node_describe(n, process_files[n.file].mode, (struct process_answer){})};
	return 0;
}

static void reply(const struct fuse_in_header *h, int error, const void *body, size_t len)
{
	(void)fuse_device_reply(served.device, h->unique, error, body, error ? 0 : len);
}

static void pass_to_loop(const struct passed_request *q)
{
	if (send(served.to_loop, q, sizeof(*q), MSG_NOSIGNAL) < 0)
		reply(&q->head, -ENOENT, nullptr, 0);
}

/* Passes on the kernel's listing, with its offsets. */
static void list_own(const struct passed_request *q)
{
	_cleanup_fd_ int dir = openat(served.copy->proc, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	alignas(struct dirent64) char found[TRANSFER_BYTES / 2];
	uint8_t entries[TRANSFER_BYTES];
	struct packer p = packer_on(entries, sizeof(entries));
	const ssize_t len = dir < 0 || lseek(dir, (off_t)q->read.offset, SEEK_SET) < 0
				    ? -1
				    : getdents64(dir, found, sizeof(found));

	for (const struct dirent64 *d = (const void *)found; (const char *)d < found + MAX(len, 0);
	     d = (const void *)((const char *)d + d->d_reclen))
		node_pack_entry(&p, d->d_name, DTTOIF(d->d_type), (uint64_t)d->d_off);
	reply(&q->head, len < 0 ? -EIO : 0, entries, MIN(p.len, q->read.size));
}

/* mosix-init, criu and a process that has become another user list only the job's processes. */
static bool answer_own_listing(const struct passed_request *q)
{
	const struct fuse_in_header *h = &q->head;

	if (h->nodeid != FUSE_ROOT_ID ||
	    (h->opcode == FUSE_OPENDIR ? node_sees_home(served.copy, h) : q->read.fh != 0))
		return false;
	if (h->opcode == FUSE_READDIR)
		list_own(q);
	else
		reply(h, 0, &(struct fuse_open_out){},
		      h->opcode == FUSE_OPENDIR ? sizeof(struct fuse_open_out) : 0);
	return true;
}

static void answer_itself(const struct fuse_in_header *h)
{
	const union node n = {h->nodeid};
	struct fuse_attr_out out = {};
	struct link_text link;

	if (h->opcode == FUSE_GETATTR) {
		reply(h, describe(n, &out.attr), &out, sizeof(out));
	} else if (h->opcode == FUSE_READLINK) {
		link = link_of(n);
		reply(h, 0, link.s, strlen(link.s));
	} else {
		reply(h, served.taken.request.access.mask & W_OK ? -EACCES : 0, nullptr, 0);
	}
}

static void answer(const struct passed_request *q)
{
	const struct fuse_in_header *h = &q->head;
	const char *name = served.taken.bytes + sizeof(*h);
	const union node n = {h->nodeid};
	struct fuse_entry_out entry = {};
	int r;

	switch (h->opcode) {
	case FUSE_LOOKUP:
		r = n.kind == NODE_OF_HOME ? look_up_of_home(n, name, &entry)
					   : look_up_at_top(h, name, &entry);
		if (r == -EACCES)
			pass_to_loop(q);
		else
			reply(h, r, &entry, sizeof(entry));
		break;
	case FUSE_GETATTR:
	case FUSE_READLINK:
	case FUSE_ACCESS:
		if (n.kind == NODE_OF_HOME && (!n.is_deputy || h->opcode == FUSE_READLINK))
			pass_to_loop(q);
		else
			answer_itself(h);
		break;
	case FUSE_OPEN:
	case FUSE_OPENDIR:
	case FUSE_READ:
	case FUSE_READDIR:
	case FUSE_RELEASE:
	case FUSE_RELEASEDIR:
		if (!answer_own_listing(q))
			pass_to_loop(q);
		break;
	default:
		fuse_device_answer(served.device, h, FUSE_CACHE_SYMLINKS | FUSE_PARALLEL_DIROPS,
				   TRANSFER_BYTES);
	}
}

static void serve(void *unused)
{
	struct passed_request *q = &served.taken.request;

	do {
		if (q->head.opcode)
			answer(q);
		q->head.opcode = 0;
	} while (read(served.device, &served.taken, sizeof(served.taken)) > 0 || errno != ENODEV);
}

int served_proc_take_over(void)
{
	return served.error ? 0 : thread_start(serve, nullptr, nullptr);
}

/* ------------------------------------------------------------------ the mounts */

void served_proc_prepare(const struct job_copy *copy, struct daemon_connection *daemon)
{
	int ends[2];

	served.copy = copy;
	served.device = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (served.device < 0 || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0) {
		served.error = -errno;
		return;
	}
	served.to_loop = ends[0];
	of_home_start(copy, daemon, served.device, ends[1]);
	served.root = fuse_device_mount(served.device, SERVED_PROC_NAME);
	served.error = served.root < 0 ? served.root : thread_start(serve, nullptr, nullptr);
}

static int clone_own(const char *name)
{
	return open_tree(served.copy->proc, name,
			 OPEN_TREE_CLONE | AT_EMPTY_PATH | AT_RECURSIVE | AT_SYMLINK_NOFOLLOW);
}

/* A sandbox that makes each mount read-only cannot name a link, and skips one that is so. */
static bool attach_link(const char *name)
{
	struct mount_attr attr = {.attr_set = MOUNT_ATTR_RDONLY};
	_cleanup_fd_ int link = clone_own(name);

	return link >= 0 && mount_setattr(link, "", AT_EMPTY_PATH, &attr, sizeof(attr)) == 0 &&
	       move_mount(link, "", served.root, name, MOVE_MOUNT_F_EMPTY_PATH) == 0;
}

static bool attach_directory(int tree, const char *name)
{
	return tree >= 0 && move_mount(tree, "", served.root, name, MOVE_MOUNT_F_EMPTY_PATH) == 0;
}

/* A shared mount makes those on it shared, so a dump ignores all (ckpt/files/later_mounts.h). */
static int attach_in_child(void *namespace)
{
	struct mount_attr attr = {.propagation = MS_SHARED};
	const int own = setns(*(const int *)namespace, CLONE_NEWNS) < 0 ? -1 : clone_own("");

	if (own < 0 || mount_setattr(served.root, "", AT_EMPTY_PATH, &attr, sizeof(attr)) < 0 ||
	    move_mount(served.root, "", served.copy->proc, "",
		       MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0 ||
	    !attach_directory(own, OWN_PROC_NAME) || !attach_link("self") ||
	    !attach_link("thread-self"))
		return errno;
	/* sysctl refuses a link. As a peer of the hidden one, this also gets its later covers. */
	return attach_directory(open_tree(own, "sys", OPEN_TREE_CLONE | AT_RECURSIVE), "sys")
		       ? 0
		       : errno;
}

int served_proc_attach(pid_t init, struct err *e)
{
	const Mosix__JobSpec *spec = served.copy->spec;
	_cleanup_fd_ int namespace = -1;
	int r = served.error;

	if (!spec->pids || !spec->tethered || spec->resident)
		return 0;
	if (r == 0)
		r = namespace = proc_open(init, "ns/mnt");
	if (r >= 0)
		r = child_vfork(attach_in_child, &namespace);
	if (r >= 0)
		r = child_wait(r);
	if (r > 0)
		r = WIFEXITED(r) ? -WEXITSTATUS(r) : -ECHILD;
	served.is_attached = r == 0;
	return r < 0 ? err_sys(e, r, "cannot mount the job's /proc, which needs /dev/fuse") : 0;
}

bool served_proc_is_attached(void)
{
	return served.is_attached;
}
