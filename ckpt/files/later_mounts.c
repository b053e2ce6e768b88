/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a job's mounts with its home's, and adds and removes mounts; see later_mounts.h. */
#include "ckpt/files/later_mounts.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/own_proc.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/child.h"
#include "common/system/cpu_mask.h"
#include "common/system/proc.h"

#define HANG_SECONDS 10
#define COVER_SOURCE "mosix-cover"

/* ------------------------------------------------------------------ comparing */

static bool is_automounter(const struct mountinfo *m)
{
	return strcmp(m->type, MOUNT_TYPE_AUTOFS) == 0;
}

/* An administrator may restrict a mount just after making it, as "mount -o bind,ro" does. */
static bool has_same_access(const struct mountinfo *a, const struct mountinfo *b)
{
	return strncmp(a->mount_options, b->mount_options, strlen("ro")) == 0 &&
	       !strstr(a->mount_options, "noexec") == !strstr(b->mount_options, "noexec");
}

/* A job gets none of the kernel's file systems, but must not see what home's mount hides. */
static bool needs_cover(const struct mountinfo *of_home)
{
	return !mount_type_has_user_files(of_home->type);
}

static bool is_cover(const struct mountinfo *of_job)
{
	return of_job->shared &&
	       (!strcmp(of_job->source, COVER_SOURCE) || !strcmp(basename(of_job->root), "null"));
}

/*
 * Compares two mounts at the same point. Where home has an automounter, the job may keep what that
 * has mounted on top of itself.
 */
static bool is_equal(const struct mountinfo *of_home, const struct mountinfo *of_job)
{
	if (is_automounter(of_home))
		return true;
	if (needs_cover(of_home))
		return is_cover(of_job);
	return of_home->device == of_job->device && strcmp(of_home->root, of_job->root) == 0 &&
	       (!of_job->shared || has_same_access(of_home, of_job));
}

/* True if @table has @m, which is a mount of home if @of_home is set, and else one of the job. */
static bool has_equal(const struct mount_table *table, const struct mountinfo *m, bool of_home)
{
	for (const struct mountinfo *t = mount_table_at(table, m->point);
	     t && t < table->lines + table->count && !strcmp(t->point, m->point); t++) {
		if (of_home ? is_equal(m, t) : is_equal(t, m))
			return true;
	}
	return false;
}

/* The order stays, because all lines in /proc that are kept lose the same prefix. */
bool later_mounts_skip_served_proc(struct mount_table *job)
{
	size_t count = 0;

	if (!mount_table_at(job, OWN_PROC))
		return false;
	for (struct mountinfo *m = job->lines; m < job->lines + job->count; m++) {
		if (path_is_within(m->point, OWN_PROC)) {
			(void)own_proc_unhide((char *)m->point, strlen(m->point));
			m->shared = is_cover(m);
		} else if (path_is_within(m->point, "/proc")) {
			continue;
		}
		job->lines[count++] = *m;
	}
	job->count = count;
	return true;
}

bool later_mounts_hides_nothing(const char *point)
{
	static const char *const empty[] = {
		"/proc/fs/nfsd",       "/proc/sys/fs/binfmt_misc", "/sys/firmware/efi/efivars",
		"/sys/fs/bpf",         "/sys/fs/cgroup",           "/sys/fs/fuse/connections",
		"/sys/fs/pstore",      "/sys/fs/resctrl",          "/sys/fs/selinux",
		"/sys/kernel/config",  "/sys/kernel/debug",        "/sys/kernel/security",
		"/sys/kernel/tracing",
	};

	for (size_t i = 0; i < ARRAY_SIZE(empty); i++)
		if (path_is_within(point, empty[i]))
			return true;
	return false;
}

/* A job's /proc has none of the node's processes. */
static bool is_of_process(const char *point)
{
	return !strncmp(point, "/proc/", strlen("/proc/")) && isdigit(point[strlen("/proc/")]);
}

/* Each mount of proc or sysfs may have a device of its own. */
static bool has_same_files(const struct mountinfo *a, const struct mountinfo *b)
{
	return a->device == b->device || (!strcmp(a->type, b->type) &&
					  (!strcmp(a->type, "proc") || !strcmp(a->type, "sysfs")));
}

/* Returns the rest of @path after @tree, which holds it. */
static const char *path_below(const char *path, const char *tree)
{
	return path + (tree[1] || !path[1] ? strlen(tree) : 0);
}

/* Writes where @path lies in the file system of @m, which holds it. */
static bool find_place(const struct mountinfo *m, const char *path, char ret[PATH_MAX])
{
	return path_is_within(path, m->point) &&
	       snprintf(ret, PATH_MAX, "%s%s", path_below(m->root, "/"),
			path_below(path, m->point)) < PATH_MAX;
}

/* True if both mounts have the same file at @path. */
static bool show_same(const struct mountinfo *a, const struct mountinfo *b, const char *path)
{
	char in_a[PATH_MAX], in_b[PATH_MAX];

	return has_same_files(a, b) && find_place(a, path, in_a) && find_place(b, path, in_b) &&
	       !strcmp(in_a, in_b);
}

/*
 * True if the job has, at the point of its node's mount @m, what @m covers. A mount that is bound
 * on itself covers nothing, as the read-only /proc/sys of containers.
 */
static bool sees_below(const struct mount_table *node, const struct mount_table *job,
		       const struct mountinfo *m)
{
	const struct mountinfo *of_job = mount_table_holder(job, m->point), *below = m;

	if (!of_job || is_cover(of_job) || later_mounts_hides_nothing(m->point) ||
	    is_of_process(m->point))
		return false;
	/* A container that was built in advance has no /proc yet. */
	if (path_is_of_node(m->point) && !path_is_of_node(of_job->point))
		return false;
	/* NFS mounts its server's further file systems by itself, also in the job. */
	if (mount_type_is_nfs(of_job->type) && mount_type_is_nfs(m->type))
		return false;
	/* The list may have changed while it was read, and so have a cycle. */
	for (size_t i = 0; i < node->count && (below = mount_table_by_id(node, below->parent)); i++)
		if (show_same(below, of_job, m->point))
			return !show_same(m, below, m->point);
	return false;
}

static bool is_missing(const struct mount_table *node, const struct mount_table *job,
		       const struct mountinfo *m, bool at_home)
{
	return m->point[1] && strcmp(m->type, MOUNT_TYPE_MFS) != 0 && !has_equal(job, m, true) &&
	       ((at_home && mount_point_is_valid(m->point)) || sees_below(node, job, m));
}

/* A job may have a file system there, with files that describe another node's CPUs. */
static bool shows_seen_cpus(const struct mount_table *job, const struct mountinfo *m)
{
	const struct mountinfo *cpus = mount_table_at(job, CPU_TOPOLOGY_DIR "/cpu");

	return cpus && (path_is_within(m->point, cpus->point) || m->device == cpus->device);
}

static bool is_stale(const struct mount_table *home, const struct mount_table *job,
		     const struct mountinfo *m)
{
	return m->shared && !has_equal(home, m, false) && !shows_seen_cpus(job, m);
}

static uint64_t flags_of_rule(const Mosix__MountRule *rule)
{
	return (rule->no_exec ? MOUNT_ATTR_NOEXEC : 0) |
	       (rule->no_symlinks ? MOUNT_ATTR_NOSYMFOLLOW : 0);
}

static uint64_t flags_of_mount(const struct mountinfo *m)
{
	return (strstr(m->mount_options, "noexec") ? MOUNT_ATTR_NOEXEC : 0) |
	       (strstr(m->mount_options, "nosymfollow") ? MOUNT_ATTR_NOSYMFOLLOW : 0);
}

/* Returns the rule for @point, or else that of the automounter above it, or NULL. */
static const Mosix__MountRule *find_rule(const Mosix__MountRules *rules, const char *point)
{
	const Mosix__MountRule *found = NULL;

	for (size_t i = 0; rules && i < rules->n_list; i++) {
		const Mosix__MountRule *rule = rules->list[i];

		if (rule->automounter ? path_is_within(point, rule->point)
				      : !strcmp(point, rule->point))
			found = rule;
	}
	return found;
}

/* No rule concerns the trees that each node provides itself. */
static bool is_bind(const struct mountinfo *m)
{
	return m->shared && !path_is_of_node(m->point) && !is_cover(m);
}

static bool is_stale_away(const Mosix__MountRules *rules, const struct mount_table *node,
			  const struct mount_table *job, const struct mountinfo *m)
{
	if (is_bind(m))
		return !find_rule(rules, m->point);
	if (shows_seen_cpus(job, m))
		return false;
	return is_cover(m) ? !mount_table_at(node, m->point) : is_stale(node, job, m);
}

/*
 * Returns the flags that the job's mount @m should have. The bind of an expired automount stays as
 * it is, because a lookup of its point would start the automounter again.
 */
static uint64_t wanted_flags(const Mosix__MountRules *rules, const struct mountinfo *m)
{
	const Mosix__MountRule *rule = m->shared ? find_rule(rules, m->point) : NULL;

	if (!is_bind(m) || (rule && rule->automounter))
		return flags_of_mount(m);
	return rule ? flags_of_rule(rule) : 0;
}

/* A mount without flags needs a bind only so that it does not get those of the mount above it. */
static bool needs_bind(const Mosix__MountRules *rules, const struct mount_table *job,
		       const Mosix__MountRule *rule)
{
	const struct mountinfo *m = mount_table_holder(job, rule->point);
	const Mosix__MountRule *above;

	if (!m || rule->automounter || !strcmp(m->point, rule->point))
		return false;
	above = find_rule(rules, m->point);
	return flags_of_rule(rule) || m->shared || (above && flags_of_rule(above));
}

unsigned int later_mounts_compare_away(const Mosix__MountRules *rules,
				       const struct mount_table *node,
				       const struct mount_table *job)
{
	unsigned int found = 0;

	for (size_t i = 0; i < node->count; i++)
		found |= is_missing(node, job, &node->lines[i], false) ? LATER_MOUNTS_MISSING : 0;
	for (size_t i = 0; rules && i < rules->n_list; i++)
		found |= needs_bind(rules, job, rules->list[i]) ? LATER_MOUNTS_UNBOUND : 0;
	for (const struct mountinfo *m = job->lines; m < job->lines + job->count; m++) {
		found |= wanted_flags(rules, m) != flags_of_mount(m) ? LATER_MOUNTS_MISSING : 0;
		found |= is_stale_away(rules, node, job, m) ? LATER_MOUNTS_STALE : 0;
	}
	return found;
}

unsigned int later_mounts_compare(const struct mount_table *home, const struct mount_table *job)
{
	_cleanup_(msg_freep) void *rules = mount_rules_of(home);
	unsigned int found = 0;

	for (size_t i = 0; i < home->count; i++)
		found |= is_missing(home, job, &home->lines[i], true) ? LATER_MOUNTS_MISSING : 0;
	for (const struct mountinfo *m = job->lines; m < job->lines + job->count; m++) {
		found |= wanted_flags(rules, m) != flags_of_mount(m) ? LATER_MOUNTS_MISSING : 0;
		found |= is_stale(home, job, m) ? LATER_MOUNTS_STALE : 0;
	}
	return found;
}

/* ------------------------------------------------------------------ the child */

/*
 * The kernel passes an automounter's mounts on at any time. So a mount is missing only if home had
 * it before the job's list was read, and stale only if home lacks it afterwards. Away from home,
 * the list is that of the job's node.
 */
struct update {
	const struct later_mounts_job *job;
	struct mount_table home_before, of_job, home_after;
	Mosix__MountRules *rules;
	int mountinfo; /* of the job */
	bool has_served_proc;
};

static void update_done(struct update *u)
{
	mount_table_done(&u->home_before);
	mount_table_done(&u->of_job);
	mount_table_done(&u->home_after);
	msg_free(u->rules);
	fd_close(u->mountinfo);
}

/* Opens @path in the mount namespace @ns, and stays there. Starts no automounter for @path. */
static int open_in(int ns, const char *path)
{
	return setns(ns, CLONE_NEWNS) < 0
		       ? -errno
		       : open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS);
}

static int open_in_job(const struct update *u, const char *path)
{
	char hidden[PATH_MAX];

	if (!u->has_served_proc || !path_is_within(path, "/proc"))
		return open_in(u->job->ns, path);
	snprintf(hidden, sizeof(hidden), OWN_PROC "%s", path + strlen("/proc"));
	return open_in(u->job->ns, hidden);
}

/*
 * Returns the type of @name if it is on the mount @m, and else 0. Asks for no attribute, because a
 * user's FUSE mount gives them to none but that user.
 */
static mode_t find_type(int dir, const char *name, const struct mountinfo *m)
{
	const int flags =
		AT_EMPTY_PATH | AT_NO_AUTOMOUNT | AT_SYMLINK_NOFOLLOW | AT_STATX_DONT_SYNC;
	struct statx st;

	if (statx(dir, name, flags, 0, &st) < 0 || st.stx_mnt_id != m->id)
		return 0;
	return st.stx_mask & STATX_TYPE ? st.stx_mode & S_IFMT : S_IFDIR;
}

/* A file that the container has bound stays, because it may be the job's own resolv.conf. */
static bool is_wanted(const struct update *u, const struct mountinfo *m, mode_t type)
{
	const struct mountinfo *own = mount_table_at(&u->of_job, m->point);

	return type && (type == S_IFDIR || !own || own->shared || needs_cover(m));
}

/*
 * Returns a detached mount: an empty directory, or /dev/null, which the job cannot open there. The
 * caller is in home's mount namespace.
 */
static int make_cover(mode_t type)
{
	_cleanup_fd_ int fs = -1;

	if (type != S_IFDIR)
		return open_tree(AT_FDCWD, "/dev/null", OPEN_TREE_CLONE);
	fs = fsopen("tmpfs", FSOPEN_CLOEXEC);
	if (fs < 0 || fsconfig(fs, FSCONFIG_SET_STRING, "source", COVER_SOURCE, 0) < 0 ||
	    fsconfig(fs, FSCONFIG_SET_STRING, "mode", "0555", 0) < 0 ||
	    fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -1;
	return fsmount(fs, FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY);
}

static int set_attributes(const struct update *u, int tree, uint64_t propagation)
{
	struct mount_attr attr = {.attr_set = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV |
					      (u->job->in_restore ? MOUNT_ATTR_NOSYMFOLLOW : 0),
				  .propagation = propagation};

	return mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr));
}

/*
 * Adds @m, and an automounter with all that it has mounted. Returns 1, 0 if the user cannot see @m,
 * or a negative errno.
 */
static int add_mount(const struct update *u, const struct mountinfo *m)
{
	const unsigned int by_descriptors = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH;
	const unsigned int depth = is_automounter(m) ? AT_RECURSIVE : 0;
	_cleanup_fd_ int source = open_in(u->job->home_ns, m->point), tree = -1, target = -1;
	const mode_t type = source < 0 ? 0 : find_type(source, "", m);
	/* A mount in same_trees could give more than the node's exports allow. */
	const bool covers = needs_cover(m) || (u->job->away_from && !path_is_of_node(m->point));

	if (!is_wanted(u, m, type))
		return 0;
	tree = covers ? make_cover(type)
		      : open_tree(source, "", AT_EMPTY_PATH | OPEN_TREE_CLONE | depth);
	if (tree < 0 || set_attributes(u, tree, is_automounter(m) ? MS_SLAVE : MS_PRIVATE) < 0 ||
	    set_attributes(u, tree, MS_SHARED) < 0)
		return -errno;
	target = open_in_job(u, m->point);
	if (target < 0)
		return target;
	return move_mount(tree, "", target, "", by_descriptors) < 0 ? -errno : 1;
}

static void add_missing(const struct update *u)
{
	const char *added = NULL;

	for (size_t i = 0; i < u->home_before.count; i++) {
		const struct mountinfo *m = &u->home_before.lines[i];
		int r;

		if (!is_missing(&u->home_before, &u->of_job, m, !u->job->away_from) ||
		    (added && path_is_within(m->point, added)))
			continue;
		r = add_mount(u, m);
		if (r > 0 && is_automounter(m))
			added = m->point;
		else if (r < 0 && r != -ENOENT) /* the point may lie below a cover */
			log_warn("Cannot mount %s in a job: %s", m->point, strerror(-r));
	}
}

/* Leaves a mount that the job uses: a lazy unmount would cut its directories off from "/". */
static void remove_mount(const struct update *u, const struct mountinfo *m)
{
	const char *name = strrchr(m->point, '/') + 1;
	_cleanup_free_ char *parent = strndup(m->point, (size_t)(name - m->point));
	_cleanup_fd_ int dir = parent ? open_in_job(u, parent) : -1;

	if (dir >= 0 && find_type(dir, name, m) && fchdir(dir) == 0)
		(void)umount2(name, UMOUNT_NOFOLLOW);
}

/* Changes the mount in place, so that the flags also reach what the job has open there. */
static void adjust_flags(const struct update *u, const struct mountinfo *m)
{
	const uint64_t want = wanted_flags(u->rules, m), have = flags_of_mount(m);
	struct mount_attr set = {.attr_set = want & ~have}, clear = {.attr_clr = have & ~want};
	_cleanup_fd_ int fd = want == have ? -1 : open_in_job(u, m->point);

	if (fd < 0 || !find_type(fd, "", m))
		return;
	if (u->job->in_restore)
		clear.attr_clr &= ~(uint64_t)MOUNT_ATTR_NOSYMFOLLOW;
	if (!u->job->away_from) /* has_same_access() covers it, even for a mount without a rule */
		clear.attr_clr &= ~(uint64_t)MOUNT_ATTR_NOEXEC;
	if (mount_setattr(fd, "", AT_EMPTY_PATH, &set, sizeof(set)) < 0)
		log_warn("Cannot restrict %s in a job: %s", m->point, strerror(errno));
	/* Linux has locked the noexec of a tree that this node provides itself. */
	(void)mount_setattr(fd, "", AT_EMPTY_PATH, &clear, sizeof(clear));
}

/* Returns 1, 0 if the user cannot see the rule's mount, or a negative errno. */
static int add_bind(const struct update *u, const Mosix__MountRule *rule)
{
	const unsigned int by_descriptors = MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH;
	struct mount_attr attr = {.attr_set = flags_of_rule(rule)};
	_cleanup_fd_ int point = open_in(u->job->ns, rule->point), tree = -1;

	if (point < 0)
		return 0;
	tree = open_tree(point, "", AT_EMPTY_PATH | OPEN_TREE_CLONE);
	if (tree < 0 || set_attributes(u, tree, MS_PRIVATE) < 0 ||
	    set_attributes(u, tree, MS_SHARED) < 0 ||
	    mount_setattr(tree, "", AT_EMPTY_PATH, &attr, sizeof(attr)) < 0)
		return -errno;
	return move_mount(tree, "", point, "", by_descriptors) < 0 ? -errno : 1;
}

static int read_job(struct update *u)
{
	int r;

	mount_table_done(&u->of_job);
	r = mount_table_read_fd(&u->of_job, u->mountinfo);
	u->has_served_proc = later_mounts_skip_served_proc(&u->of_job);
	return r;
}

static int update_away(struct update *u)
{
	int r = file_user_become(&u->job->user);

	if (r == 0)
		r = read_job(u);
	/* A rename() or link() fails with EXDEV if only one of its paths has met the bind. */
	for (size_t i = 0; r == 0 && !u->job->has_files && u->rules && i < u->rules->n_list; i++) {
		const Mosix__MountRule *rule = u->rules->list[i];
		const int added = needs_bind(u->rules, &u->of_job, rule) ? add_bind(u, rule) : 0;

		if (added > 0)
			r = read_job(u);
		else if (added < 0)
			log_warn("Cannot restrict %s in a job: %s", rule->point, strerror(-added));
	}
	for (size_t i = u->of_job.count; r == 0 && i-- > 0;) {
		const struct mountinfo *m = &u->of_job.lines[i];

		adjust_flags(u, m);
		if (is_stale_away(u->rules, &u->home_before, &u->of_job, m))
			remove_mount(u, m);
	}
	if (r == 0)
		add_missing(u);
	return r;
}

/* Opens the mountinfo of the namespace @ns. @self is the caller's directory in /proc. */
static int open_table(int self, int ns)
{
	const int fd = setns(ns, CLONE_NEWNS) < 0 ? -1 : openat(self, "mountinfo", O_RDONLY);

	return fd < 0 ? -errno : fd;
}

static int read_table(struct mount_table *ret, int self, int ns)
{
	_cleanup_fd_ int fd = open_table(self, ns);

	return fd < 0 ? fd : mount_table_read_fd(ret, fd);
}

static int update_at_home(struct update *u, int self)
{
	int r = read_job(u);

	if (r == 0)
		r = read_table(&u->home_after, self, u->job->home_ns);
	if (r == 0)
		r = file_user_become(&u->job->user);
	if (r < 0)
		return r;
	u->rules = mount_rules_of(&u->home_after);
	for (size_t i = u->of_job.count; i-- > 0;) {
		if (is_stale(&u->home_after, &u->of_job, &u->of_job.lines[i]))
			remove_mount(u, &u->of_job.lines[i]);
		else
			adjust_flags(u, &u->of_job.lines[i]);
	}
	add_missing(u);
	return 0;
}

static int update_mounts(const struct later_mounts_job *job)
{
	_cleanup_(update_done) struct update u = {.job = job, .mountinfo = -1};
	_cleanup_fd_ int self = open("/proc/self", O_PATH | O_CLOEXEC);
	int r;

	if (self < 0)
		return -errno;
	if (job->away_from)
		u.rules = mount_rules_load(job->away_from);
	r = read_table(&u.home_before, self, job->home_ns);
	if (r < 0)
		return r;
	u.mountinfo = open_table(self, job->ns);
	if (u.mountinfo < 0)
		return u.mountinfo;
	return job->away_from ? update_away(&u) : update_at_home(&u, self);
}

int later_mounts_start_update(const struct later_mounts_job *job)
{
	const struct child_setup setup = {.name = "mosix-mounts",
					  .unblock_signals = true,
					  .close_fds = true,
					  .keep = {job->home_ns, job->ns}};
	const pid_t pid = child_fork(&setup, NULL);
	int r;

	if (pid < 0)
		return pid;
	if (pid > 0) {
		r = pidfd_open(pid, 0);
		return r < 0 ? -errno : r;
	}
	signal(SIGALRM, SIG_DFL);
	alarm(HANG_SECONDS);
	r = update_mounts(job);
	if (r < 0)
		log_warn("Cannot give a job the mounts of its home: %s", strerror(-r));
	_exit(0);
}

int later_mounts_update(const struct later_mounts_job *job)
{
	_cleanup_fd_ int pidfd = later_mounts_start_update(job);
	siginfo_t end = {0};

	if (pidfd < 0)
		return pidfd;
	(void)fd_poll(pidfd, POLLIN, HANG_SECONDS * 1000);
	(void)waitid(P_PIDFD, (id_t)pidfd, &end, WEXITED | WNOHANG);
	if (end.si_code != CLD_EXITED) {
		(void)pidfd_send_signal(pidfd, SIGKILL, NULL, 0);
		log_warn(
			"A job may lack mounts of its home, because a file system does not answer");
	}
	return 0;
}

/* ------------------------------------------------------------------ moves */

/* The library in criu leaves a descriptor of it open (ckpt/preload/path_calls.c). */
int later_mounts_open_restored(pid_t init)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&init, 1);
	const ino_t of_criu = tasks_namespace(init, "mnt");
	struct statx st;

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		if (holding_is(h, "mnt:[") && holding_stat(h, &st) && st.stx_ino != of_criu) {
			const int fd = open(holding_link(h).s, O_RDONLY | O_CLOEXEC);

			return fd < 0 ? -errno : fd;
		}
	}
	return snapshot_error(s) < 0 ? snapshot_error(s) : -ENOENT;
}

uint64_t later_mounts_holder(const struct mount_table *job, uint64_t id)
{
	const struct mountinfo *m;

	/* The kernel's list has no cycle, but it may have changed while it was read. */
	for (size_t steps = 0; steps < job->count && (m = mount_table_by_id(job, id)) && m->shared;
	     steps++)
		id = m->parent;
	return id;
}

static bool is_on_container_mount(const struct mount_table *job, uint32_t device)
{
	for (size_t i = 0; i < job->count; i++)
		if (!job->lines[i].shared && job->lines[i].device == device)
			return true;
	return false;
}

const struct mountinfo *later_mounts_watched(const struct mount_table *job, const char *fdinfo)
{
	for (size_t i = 0; i < job->count; i++) {
		const struct mountinfo *m = &job->lines[i];
		char field[32];

		snprintf(field, sizeof(field), " sdev:%x ", m->device);
		if (m->shared && strstr(fdinfo, field) && !is_on_container_mount(job, m->device))
			return m;
	}
	return NULL;
}
