/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates and removes the mounts of a job's container in the guest's mount namespace. Fills the
 * job's own /dev with devices, and its /run with this node's resolver files and mosix-init's state
 * file. See container.h.
 */
#include "job/container/container.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/system_trees.h"
#include "common/system/mount_attributes.h"
#include "common/system/mountinfo.h"
#include "common/word_list.h"
#include "job/container/driver_files.h"
#include "job/container/node_devices.h"
#include "job/gpus/discovery.h"
#include "job/scratch/folder.h"
#include "job/scratch/home_tmp.h"
#include "proto/mosix.pb-c.h"

#define CONTAINER_DIR CONF_JOB_DIR "/copy"

static int unshare_mounts(struct err *e)
{
	int r;

	r = mkdir_p(CONF_JOB_DIR, 0755);
	if (r < 0)
		return err_sys(e, r, "cannot create %s", CONF_JOB_DIR);
	if (unshare(CLONE_NEWNS) < 0)
		return err_sys(e, -errno, "cannot create a mount namespace");
	if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0)
		return err_sys(e, -errno, "cannot detach the mount namespace from the host's");
	return 0;
}

static int path_join(char **ret, const char *a, const char *b)
{
	return asprintf(ret, "%s%s", a, b) < 0 ? -ENOMEM : 0;
}

/* Records a mount of the job. Copies the strings. */
static int container_add(struct container *c, const char *key, const char *point,
			 const char *source, bool of_home)
{
	struct engine_mount *m;

	if (ARRAY_RESERVE(c->mounts, ARRAY_NO_CAPACITY, c->mount_count + 1) < 0)
		return -ENOMEM;
	m = &c->mounts[c->mount_count++];
	*m = (struct engine_mount){.key = strdup(key),
				   .mountpoint = strdup(point),
				   .source = strdup(source),
				   .of_home = of_home};
	return m->key && m->mountpoint && m->source ? 0 : -ENOMEM;
}

/* Creates an empty directory or file to mount on. */
static int make_target(const char *path, bool dir)
{
	_cleanup_free_ char *parent = NULL;
	_cleanup_fd_ int fd = -1;
	int r;

	if (dir)
		return mkdir_p(path, 0755);
	parent = strdup(path);
	if (!parent)
		return -ENOMEM;
	*strrchr(parent, '/') = '\0';
	r = mkdir_p(parent, 0755);
	if (r < 0)
		return r;
	fd = open(path, O_CREAT | O_RDONLY | O_CLOEXEC, 0644);
	return fd < 0 ? -errno : 0;
}

/*
 * Creates @target and binds @source there privately, so that later mounts on @source do not
 * propagate to it. Looks @source up only once, because it may be on another node.
 *
 * The mount flags are the same on every node, whichever file system carries the tree there: criu
 * sets the flags of "/" again after a move, and may not clear one in a user namespace. The flags
 * cost jobs nothing, since they have no_new_privs and their own /dev.
 *
 * Symbolic links are followed neither in the path of @source nor on the new mount: root uses these
 * paths, and a user may have replaced a mount point by a link since the job started. The job's own
 * mount namespace does follow links (namespaces_enter(), ckpt/files/symlinks.h).
 *
 * Linux cannot bind a mount whose own source has been deleted. That gives -EIDRM for a directory,
 * and -ENODATA for a file.
 */
static int bind_private(const char *source, const char *target)
{
	struct mount_attr attr = {
		.attr_set = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_RELATIME |
			    MOUNT_ATTR_NOSYMFOLLOW,
		.attr_clr = MOUNT_ATTR__ATIME | MOUNT_ATTR_NODIRATIME,
		.propagation = MS_PRIVATE,
	};
	_cleanup_fd_ int fd = -1, found = -1;
	struct statx st;
	int r;

	/* Only O_DIRECTORY makes an automounter mount @source again. */
	found = open_resolved(AT_FDCWD, source, O_PATH | O_DIRECTORY, RESOLVE_NO_SYMLINKS);
	if (found == -ENOTDIR)
		found = open_resolved(AT_FDCWD, source, O_PATH, RESOLVE_NO_SYMLINKS);
	if (found < 0)
		return found;
	fd = open_tree(found, "", AT_EMPTY_PATH | OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	/* A file's type never changes, so use the cached value: the server may be dead. */
	if (fd < 0 || statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) < 0)
		return -errno;
	r = make_target(target, S_ISDIR(st.stx_mode));
	if (r < 0)
		return r;
	if (mount_setattr(fd, "", AT_EMPTY_PATH, &attr, sizeof(attr)) < 0)
		return -errno;
	if (move_mount(fd, "", AT_FDCWD, target, MOVE_MOUNT_F_EMPTY_PATH) == 0)
		return 0;
	if (errno != ENOENT)
		return -errno;
	return S_ISDIR(st.stx_mode) ? -EIDRM : -ENODATA;
}

static int bind_from(struct container *c, const char *source, const char *target)
{
	const int r = bind_private(source, target);

	return mount_origins_add(&c->origins, source, r < 0 ? NULL : target) < 0 ? -ENOMEM : r;
}

/* Each path through the top of /mfs waits for mosix-mfs, so this one starts at the job's root. */
static int bind_by_short_path(struct container *c, const char *source, const char *target)
{
	_cleanup_free_ char *path = NULL;

	if (!c->far_tree || !path_is_within(source, c->far_tree))
		return bind_from(c, source, target);
	return path_join(&path, c->root, source + strlen(c->far_tree)) < 0
		       ? -ENOMEM
		       : bind_from(c, path, target);
}

/* Binds @source for the job's mount point @point. The mount's key is @kind followed by @point. */
static int build_bind(struct container *c, const char *kind, const char *source, const char *point,
		      bool of_home, struct err *e)
{
	_cleanup_free_ char *target = NULL, *key = NULL;
	int r;

	/*
	 * Keep the binds side by side: a mount with another below it could not be bound again on
	 * its own.
	 */
	if (path_join(&key, kind, point) < 0 ||
	    asprintf(&target, "%s/ext/bind.%zu", c->dir, c->mount_count) < 0)
		return -ENOMEM;
	r = bind_by_short_path(c, source, target);
	if (r >= 0)
		r = container_add(c, key, point, target, of_home);
	if (r == -ENODATA)
		return err_set(e, r,
			       "cannot bind %s, the job's %s: the file that is mounted there has "
			       "been deleted or replaced; unmount it, or mount it again",
			       source, point);
	return r < 0 ? err_sys(e, r, "cannot bind %s, the job's %s", source, point) : 0;
}

static bool is_restricted(const struct container_trees *t, const char *tree)
{
	return t->restricted && word_list_has(t->restricted, tree);
}

/* Does not use statvfs(), which would wait for a file system that hangs. */
static bool is_read_only(const char *point)
{
	_cleanup_free_ char *text = NULL;
	struct mountinfo line;
	uint64_t attributes;

	if (mount_attributes_get(point, &attributes))
		return attributes & MOUNT_ATTR_RDONLY;
	if (mountinfo_read(0, &text) < 0)
		return false;
	for (char *rest = text; mountinfo_next(&rest, &line) > 0;) {
		if (!strcmp(line.point, point))
			return !strncmp(line.mount_options, "ro", 2);
	}
	return false;
}

/*
 * Decides whether the job may write to @m, a mount for which that differs from copy to copy.
 * The job's user namespace locks a read-only flag, so the job cannot clear it.
 */
static int set_access(struct engine_mount *m, bool read_only, struct err *e)
{
	struct mount_attr attr = {.attr_set = MOUNT_ATTR_RDONLY};

	if (read_only && mount_setattr(AT_FDCWD, m->source, 0, &attr, sizeof(attr)) < 0)
		return err_sys(e, -errno, "cannot make the job's %s read-only", m->mountpoint);
	m->access = read_only || is_read_only(m->source) ? ENGINE_ACCESS_READ : ENGINE_ACCESS_WRITE;
	return 0;
}

/* Gives the job an empty, read-only @source in place of home's @point; by default a directory. */
static int bind_empty(struct container *c, const char *source, const char *point, struct err *e)
{
	int r = path_exists(source) ? 0 : mkdir_p(source, 0755);

	if (r < 0)
		return err_sys(e, r, "cannot create %s for the job", point);
	r = build_bind(c, "home", source, point, false, e);
	return r < 0 ? r : set_access(&c->mounts[c->mount_count - 1], true, e);
}

/* Returns false unless @point is a sealed tree, and this node's mosix-mfs offers those. */
static bool try_bind_sealed(struct container *c, const struct container_trees *t, const char *point)
{
	char source[PATH_MAX];
	struct err ignored;

	snprintf(source, sizeof(source), CONF_MFS_SEALED "/%u%s", t->home_node, point);
	return t->sealed & system_tree_at(point) &&
	       build_bind(c, "home", source, point, true, &ignored) == 0;
}

static int build_binds(struct container *c, const struct container_trees *t, struct err *e)
{
	/*
	 * At home, bind the same view that users see there, so that the kernel has one name for it.
	 */
	char mfs[sizeof(CONF_MFS_HOME) + 16] = CONF_MFS_HOME;
	int r = 0;

	for (size_t i = 0; r >= 0 && t->home[i]; i++) {
		bool same = word_list_has(t->same, t->home[i]);
		bool own = !strcmp(t->tree, "/") || (same && !is_restricted(t, t->home[i])) ||
			   (t->own && word_list_has(t->own, t->home[i]));
		_cleanup_free_ char *source = NULL;

		if (t->resolver && !strcmp(t->home[i], t->resolver_path))
			continue;
		if (!own && !same && try_bind_sealed(c, t, t->home[i]))
			continue;
		r = path_join(&source, own ? "" : t->tree, t->home[i]);
		if (r >= 0)
			r = build_bind(c, "home", source, t->home[i], !same, e);
		/* In /mfs that error may mean only that the kernel has just dropped the name. */
		if (r == -EIDRM && own)
			r = bind_empty(c, CONTAINER_DIR "/ext/empty", t->home[i], e);
		else if (r >= 0 && (same || (own && system_tree_at(t->home[i]))))
			r = set_access(&c->mounts[c->mount_count - 1],
				       t->read_only && word_list_has(t->read_only, t->home[i]), e);
	}
	/*
	 * Elsewhere bind the view for the job's home. While mosix-mfs does not offer it,
	 * bind the plain mount, unless that would evade the exports.
	 */
	if (strcmp(t->tree, "/") != 0)
		snprintf(mfs, sizeof(mfs), CONF_MFS_HOME "-%u", t->home_node);
	if (r >= 0 && t->mfs[0] && (FAIL_POINT("container/view") < 0 || access(mfs, F_OK) < 0)) {
		if (is_restricted(t, "/"))
			return err_set(
				e, -ENOENT,
				"this node's exports restrict the job's home, but its mosix-mfs "
				"does not offer %s, which applies them; run 'mosixctl check'",
				mfs);
		r = mount_origins_add(&c->origins, mfs, NULL);
		strcpy(mfs, CONF_MFS_MOUNT);
	}
	for (size_t i = 0; r >= 0 && t->mfs[i]; i++)
		r = build_bind(c, "mfs", mfs, t->mfs[i], true, e);
	return r;
}

static int fill_dev(const char *dev)
{
	static const struct {
		const char *name;
		unsigned int major, minor;
	} nodes[] = {{"null", 1, 3},   {"zero", 1, 5},    {"full", 1, 7},
		     {"random", 1, 8}, {"urandom", 1, 9}, {"tty", 5, 0}};
	static const struct {
		const char *name, *target;
	} links[] = {{"fd", "/proc/self/fd"},
		     {"stdin", "fd/0"},
		     {"stdout", "fd/1"},
		     {"stderr", "fd/2"},
		     {"ptmx", "pts/ptmx"}};
	_cleanup_fd_ int dir = open(dev, O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0)
		return -errno;
	for (size_t i = 0; i < ARRAY_SIZE(nodes); i++) {
		const dev_t device = makedev(nodes[i].major, nodes[i].minor);

		if (mknodat(dir, nodes[i].name, S_IFCHR | 0666, device) < 0 ||
		    fchmodat(dir, nodes[i].name, 0666, 0) < 0)
			return -errno;
	}
	for (size_t i = 0; i < ARRAY_SIZE(links); i++)
		if (symlinkat(links[i].target, dir, links[i].name) < 0)
			return -errno;
	if (mkdirat(dir, "pts", 0755) < 0 || mkdirat(dir, "shm", 0755) < 0)
		return -errno;
	return node_devices_copy_fuse(dev);
}

/* Writes a file that all may read, and creates its directory. */
static int write_file(const char *path, const char *text, size_t len)
{
	const int r = make_target(path, false);

	return r < 0 ? r : file_replace_at(AT_FDCWD, path, text, len, 0644);
}

/*
 * Copies this node's resolver files into the job's /run, if @user may read them. The home node's
 * /etc/resolv.conf may be a link to one of them, and a job must use the name servers of the node
 * where it runs.
 */
static void copy_resolver(const char *run, const struct file_user *user)
{
	static const char *const names[] = {
		"/systemd/resolve/stub-resolv.conf",
		"/systemd/resolve/resolv.conf",
		"/NetworkManager/resolv.conf",
		"/resolvconf/resolv.conf",
	};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		_cleanup_free_ char *text = NULL, *from = NULL, *to = NULL;
		_cleanup_fd_ int fd = -1;
		size_t len;

		if (path_join(&from, "/run", names[i]) < 0 || path_join(&to, run, names[i]) < 0)
			continue;
		if (path_exists(from))
			fd = file_user_open(user, from);
		if (fd < 0 || fd_read_all(fd, 1u << 16, &text, &len) < 0)
			(void)unlink(to);
		else
			(void)write_file(to, text, len);
	}
}

static int fill_run(const char *run)
{
	static const struct init_state none;
	_cleanup_free_ char *path = NULL;

	if (path_join(&path, run, "/" INIT_STATE_NAME) < 0)
		return -ENOMEM;
	return file_replace_at(AT_FDCWD, path, &none, sizeof(none), 0600);
}

enum { OWN_SYS, OWN_RUN, OWN_DEV, OWN_PTS, OWN_SHM };

static_assert(CONTAINER_TTY_GROUP == 5, "as in the options of devpts");

/* The file systems that each node provides itself. */
static const struct own_mount {
	const char *key, *point, *type;
	unsigned long flags;
	const char *options;
	int (*fill)(const char *path); /* creates the files that a job expects there; or NULL */
} own_mounts[] = {
	[OWN_SYS] = {"sys", "/sys", "sysfs", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL,
		     NULL},
	[OWN_RUN] = {"run", "/run", "tmpfs", MS_NOSUID | MS_NODEV, "mode=0755", fill_run},
	[OWN_DEV] = {"dev", "/dev", "tmpfs", MS_NOSUID, "mode=0755", fill_dev},
	[OWN_PTS] = {"pts", "/dev/pts", "devpts", MS_NOSUID | MS_NOEXEC,
		     "newinstance,ptmxmode=0666,mode=0620,gid=5", NULL},
	[OWN_SHM] = {ENGINE_SHM_KEY, "/dev/shm", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOSYMFOLLOW,
		     "mode=1777", NULL},
};

static int make_own_mounts(struct err *e)
{
	int r = 0;

	/* Use a private tmpfs, so that the directories vanish with the process too. */
	if (mount("mosix-job", CONF_JOB_DIR, "tmpfs", MS_NOSUID, "mode=0700") < 0 ||
	    mount(NULL, CONF_JOB_DIR, NULL, MS_PRIVATE, NULL) < 0)
		return err_sys(e, -errno, "cannot mount a tmpfs on %s", CONF_JOB_DIR);
	for (size_t i = 0; r >= 0 && i < ARRAY_SIZE(own_mounts); i++) {
		const struct own_mount *m = &own_mounts[i];
		char target[sizeof(CONTAINER_DIR) + 16];

		snprintf(target, sizeof(target), CONTAINER_DIR "/ext/%s", m->key);
		r = mkdir_p(target, 0755);
		if (r >= 0 && mount(m->type, target, m->type, m->flags, m->options) < 0)
			r = -errno;
		if (r >= 0 && m->fill)
			r = m->fill(target);
		if (r < 0)
			return err_sys(e, r, "cannot create %s for the job", m->point);
	}
	return r;
}

int container_prepare(struct err *e)
{
	const int r = unshare_mounts(e);

	return r < 0 ? r : make_own_mounts(e);
}

/* Records own_mounts[@first] to own_mounts[@last] as mounts of the job. */
static int add_own_mounts(struct container *c, size_t first, size_t last, struct err *e)
{
	for (const struct own_mount *m = &own_mounts[first]; m <= &own_mounts[last]; m++) {
		char source[PATH_MAX];

		snprintf(source, sizeof(source), "%s/ext/%s", c->dir, m->key);
		if (container_add(c, m->key, m->point, source, false) < 0)
			return err_sys(e, -ENOMEM, "cannot create %s for the job", m->point);
	}
	return 0;
}

/* Writes @text into the job's /run, or binds it as @name over the home node's file at @point. */
static int replace_file(struct container *c, const char *kind, const char *name, const char *point,
			const char *text, struct err *e)
{
	const bool in_run = !strncmp(point, "/run/", strlen("/run/"));
	_cleanup_free_ char *path = NULL;
	int r;

	if (!mount_point_is_valid(point + (in_run ? strlen("/run") : 0)))
		return err_set(e, -EINVAL, "%s cannot be a job's %s", point, name);
	if (asprintf(&path, "%s/%s%s", c->dir, in_run ? "ext" : name, in_run ? point : "") < 0)
		return -ENOMEM;
	r = write_file(path, text, strlen(text));
	if (r < 0)
		return err_sys(e, r, "cannot write the job's %s", point);
	return in_run ? 0 : build_bind(c, kind, path, point, false, e);
}

/*
 * False if this node's /dev would be of no use without the mounts below it. That is so in a
 * container whose devices are bound over empty files.
 */
static bool can_share_dev(void)
{
	struct statx dev, null;

	return statx(AT_FDCWD, "/dev", 0, STATX_MNT_ID, &dev) == 0 &&
	       statx(AT_FDCWD, "/dev/null", 0, STATX_MNT_ID, &null) == 0 &&
	       dev.stx_mnt_id == null.stx_mnt_id;
}

/* Gives the job this node's /dev, with the key and flags of an own one: a checkpoint fits both. */
static int share_dev(struct container *c, struct err *e)
{
	struct mount_attr attr = {.attr_clr = MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC |
					      MOUNT_ATTR_NOSYMFOLLOW};
	_cleanup_free_ char *target = NULL;
	int r = path_join(&target, c->dir, "/ext/home-dev");

	if (r >= 0)
		r = bind_private("/dev", target);
	if (r >= 0 && mount_setattr(AT_FDCWD, target, 0, &attr, sizeof(attr)) < 0)
		r = -errno;
	if (r >= 0)
		r = container_add(c, "dev", "/dev", target, false);
	return r < 0 ? err_sys(e, r, "cannot bind /dev for the job") : 0;
}

/*
 * Gives the job its home's @point, which lies in /run. If that is missing, as after a logout, the
 * job gets an empty one that is read-only: a restore needs all of the job's mounts.
 */
static int share_in_run(struct container *c, const char *tree, const char *point, bool is_dir,
			struct err *e)
{
	_cleanup_free_ char *own = NULL, *source = NULL;
	int r;

	/* With the last slash, only a directory is found. */
	if (asprintf(&own, "%s/ext%s", c->dir, point) < 0 ||
	    asprintf(&source, "%s%s%s", tree[1] ? tree : "", point, is_dir ? "/" : "") < 0)
		return -ENOMEM;
	r = make_target(own, is_dir);
	if (r < 0)
		return err_sys(e, r, "cannot create %s for the job", point);
	r = build_bind(c, "home", source, point, true, e);
	if (mount_origin_is_missing(r))
		return bind_empty(c, own, point, e);
	return r < 0 ? r : set_access(&c->mounts[c->mount_count - 1], false, e);
}

static int share_run(struct container *c, const struct container_trees *t, struct err *e)
{
	int r = share_in_run(c, t->tree, "/run/lock", true, e);
	char point[32];

	for (size_t i = 0; r >= 0 && i < t->server_count; i++) {
		const Mosix__RunServer *s = t->servers[i];

		r = i < RUN_SERVERS_MAX && mount_point_is_for_server(s->point)
			    ? share_in_run(c, t->tree, s->point, !s->is_socket, e)
			    : err_set(e, -EINVAL, "bad list of servers in /run");
	}
	snprintf(point, sizeof(point), "/run/user/%u", t->user.uid);
	return r < 0 ? r : share_in_run(c, t->tree, point, true, e);
}

static int share_shm(struct container *c, const struct container_trees *t, struct err *e)
{
	char source[PATH_MAX], point[PATH_MAX];
	int r;

	snprintf(source, sizeof(source), "%s/ext/" ENGINE_SHM_KEY, c->dir);
	snprintf(point, sizeof(point), "%s/ext" OWN_SHM_IN_FAMILY, c->dir);
	r = mkdir_p(point, 0755);
	if (r >= 0)
		r = container_add(c, ENGINE_SHM_KEY, OWN_SHM_IN_FAMILY, source, false);
	if (r < 0)
		return err_sys(e, r, "cannot create " OWN_SHM_IN_FAMILY " for the job");
	snprintf(source, sizeof(source), "%s/dev/shm/", t->tree[1] ? t->tree : "");
	r = build_bind(c, "home", source, "/dev/shm", true, e);
	return r < 0 ? r : set_access(&c->mounts[c->mount_count - 1], false, e);
}

static int write_rsh_key(const struct container_trees *t)
{
	static const char path[] = CONTAINER_DIR "/ext" CONF_RSH_KEY;
	const int r = file_replace_at(AT_FDCWD, path, t->rsh_key, strlen(t->rsh_key), 0400);

	return r == 0 && lchown(path, t->user.uid, (gid_t)-1) < 0 ? -errno : r;
}

/* Gives a resident job its node's devices, and its own /etc/hosts. */
static int settle_on_node(struct container *c, const struct container_trees *t, struct err *e)
{
	int r = t->has_node_devices ? node_devices_copy(CONTAINER_DIR "/ext/dev") : 0;

	if (r == 0 && (t->node_file || t->rsh_key))
		r = mkdir_p(CONTAINER_DIR "/ext" CONF_RUN, 0755);
	if (r == 0 && t->rsh_key)
		r = write_rsh_key(t);
	if (r == 0 && t->node_file)
		r = write_file(CONTAINER_DIR "/ext" CONF_NODE_FILE, t->node_file,
			       strlen(t->node_file));
	if (r < 0)
		return err_sys(e, r, "cannot give the job its node's devices and names");
	return t->hosts ? replace_file(c, "hosts", "hosts", t->hosts_path, t->hosts, e) : 0;
}

int container_add_file(struct container *c, const char *source, const char *point, struct err *e)
{
	char own[PATH_MAX];
	int r = 0;

	snprintf(own, sizeof(own), "%s/ext%s", c->dir, point);
	if (path_is_within(point, "/run"))
		r = make_target(own, false);
	if (r < 0)
		return err_sys(e, r, "cannot create %s for the job", point);
	r = build_bind(c, "node", source, point, false, e);
	return r < 0 ? r : set_access(&c->mounts[c->mount_count - 1], true, e);
}

/* The cards of a job have one maker. */
static int add_gpus(struct container *c, const struct container_trees *t, struct err *e)
{
	const char *const *common = gpu_common_devices(t->gpus[0]);
	int r = 0;

	for (size_t i = 0; r >= 0 && i < t->gpu_count; i++)
		r = node_devices_give(CONTAINER_DIR "/ext/dev", t->gpus[i], t->user.uid, e);
	for (; r >= 0 && *common; common++)
		r = node_devices_give(CONTAINER_DIR "/ext/dev", *common, t->user.uid, e);
	return r >= 0 && gpu_is_nvidia(t->gpus[0]) ? driver_files_add(c, e) : r;
}

static int cover_tmp(struct container *c, const struct container_trees *t, struct err *e)
{
	char source[PATH_MAX];
	int r = mkdir_p(CONTAINER_DIR "/ext" HOME_TMP_ROOT "/tmp", 0755);

	if (r < 0)
		return err_sys(e, r, "cannot create " HOME_TMP_ROOT " for the job");
	snprintf(source, sizeof(source), "%s/tmp/", t->tree[1] ? t->tree : "");
	r = build_bind(c, "home", source, HOME_TMP_ROOT "/tmp", true, e);
	return r < 0 ? r : build_bind(c, "scratch", t->scratch, "/tmp", false, e);
}

static int add_scratch(struct container *c, const struct container_trees *t, struct err *e)
{
	int r = scratch_folder_create(t->scratch, t->user.uid, t->user.gid, e);

	if (r < 0)
		return r;
	r = mkdir_p(CONTAINER_DIR "/ext" CONF_SCRATCH_IN_JOB, 0755);
	if (r < 0)
		return err_sys(e, r, "cannot create " CONF_SCRATCH_IN_JOB " for the job");
	r = build_bind(c, "scratch", t->scratch, CONF_SCRATCH_IN_JOB, false, e);
	return r >= 0 && t->scratch_is_tmp ? cover_tmp(c, t, e) : r;
}

static int build_mounts(struct container *c, const struct container_trees *t, struct err *e)
{
	/* The fail point builds a container that shares nothing, as a checkpoint may hold. */
	const bool shares = FAIL_POINT("container/share") >= 0;
	const bool shares_dev = shares && t->shares_dev && !t->gpu_count && can_share_dev();
	int r;

	copy_resolver(CONTAINER_DIR "/ext/run", &t->user);
	r = bind_from(c, t->tree, c->root);
	if (r < 0)
		return err_sys(e, r, "cannot bind %s, the home node's tree", t->tree);
	c->far_tree = t->tree[1] ? strdup(t->tree) : NULL;
	r = build_binds(c, t, e);
	if (r >= 0)
		r = settle_on_node(c, t, e);
	if (r >= 0)
		r = add_own_mounts(c, OWN_SYS, OWN_RUN, e);
	if (r >= 0 && t->scratch)
		r = add_scratch(c, t, e);
	if (r >= 0 && t->gpu_count)
		r = add_gpus(c, t, e);
	if (r >= 0 && shares && t->shares_run)
		r = share_run(c, t, e);
	if (r >= 0 && shares_dev)
		r = share_dev(c, e);
	if (r >= 0)
		r = add_own_mounts(c, shares_dev ? OWN_PTS : OWN_DEV,
				   t->shares_shm ? OWN_PTS : OWN_SHM, e);
	return r < 0 || !t->shares_shm ? r : share_shm(c, t, e);
}

/* /mfs cannot refuse to map a file for execution, so the job's mount must. */
static void apply_rule(struct container *c, const Mosix__MountRule *rule)
{
	for (struct engine_mount *m = c->mounts; m < c->mounts + c->mount_count; m++) {
		if (!m->of_home || !rule->point || strcmp(m->mountpoint, rule->point) != 0)
			continue;
		m->no_exec = rule->no_exec;
		m->no_symlinks = rule->no_symlinks;
	}
}

/* Detaches all mounts and frees the container. Processes that still use the mounts keep them. */
static void container_done(struct container *c)
{
	while (c->mount_count) {
		struct engine_mount *m = &c->mounts[--c->mount_count];

		if (m->source)
			(void)umount2(m->source, MNT_DETACH);
		free((char *)m->key);
		free((char *)m->mountpoint);
		free((char *)m->source);
	}
	if (c->root)
		(void)umount2(c->root, MNT_DETACH);
	mount_origins_free(c->origins);
	free(c->mounts);
	free(c->far_tree);
	free(c->root);
	free(c->dir);
	*c = (struct container){0};
}

int container_build(struct container *ret, const struct container_trees *t, struct err *e)
{
	_cleanup_free_ char *dir = strdup(CONTAINER_DIR);
	struct container c = {.is_restricted = t->restricted && *t->restricted};
	int r;

	if (!dir || path_join(&c.root, dir, "/root") < 0)
		return err_sys(e, -ENOMEM, "cannot build the job's container");
	c.dir = steal_ptr(dir);
	r = build_mounts(&c, t, e);
	for (size_t i = 0; r >= 0 && i < t->rule_count; i++)
		apply_rule(&c, t->rules[i]);
	if (r >= 0 && t->resolver)
		r = replace_file(&c, "resolver", "resolv.conf", t->resolver_path, t->resolver, e);
	if (r >= 0 && t->nsswitch && t->nsswitch_path)
		r = replace_file(&c, "nsswitch", "nsswitch.conf", t->nsswitch_path, t->nsswitch, e);
	if (r < 0) {
		container_done(&c);
		return r;
	}
	*ret = c;
	return 0;
}

bool container_refresh(const struct container *c, const struct file_user *user)
{
	copy_resolver(CONTAINER_DIR "/ext/run", user);
	return mount_origins_are_unchanged(c->origins);
}

int container_discard(struct container *c, struct err *e)
{
	container_done(c);
	if (umount2(CONF_JOB_DIR, MNT_DETACH) < 0)
		return err_sys(e, -errno, "cannot unmount %s", CONF_JOB_DIR);
	return make_own_mounts(e);
}

int container_open_state(const struct container *c, int flags)
{
	_cleanup_free_ char *path = NULL;
	int fd;

	if (path_join(&path, c->dir, "/ext/run/" INIT_STATE_NAME) < 0)
		return -ENOMEM;
	fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW);
	return fd < 0 ? -errno : fd;
}

int container_open_shm(const struct container *c, DIR **ret)
{
	char path[PATH_MAX];

	if (!c->dir)
		return -ENOENT;
	snprintf(path, sizeof(path), "%s/ext/" ENGINE_SHM_KEY, c->dir);
	return fd_opendir(AT_FDCWD, path, ret);
}
