/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs: mounts the cluster file system, with every node's tree in one directory. mosixd starts
 * it. This file has the command line, the start-up and the table of FUSE operations. It also
 * applies the daemon's configuration, and runs "mount.mfs --again" so that /mfs shows a new mount.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/config/settings.h"
#include "common/err.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/mfs/ioctl.h"
#include "common/net/cluster_key.h"
#include "common/number.h"
#include "common/scope_lock.h"
#include "common/system/child.h"
#include "common/version.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/cache/contents.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/job_usage.h"
#include "mfsfuse/client/dispatch/output_barrier.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inotify/replayed_ops.h"
#include "mfsfuse/client/inotify/subscriptions.h"
#include "mfsfuse/client/kernel_session.h"
#include "mfsfuse/client/ops/data.h"
#include "mfsfuse/client/ops/init.h"
#include "mfsfuse/client/ops/inode.h"
#include "mfsfuse/client/ops/ioctl.h"
#include "mfsfuse/client/ops/lock.h"
#include "mfsfuse/client/ops/lookup.h"
#include "mfsfuse/client/ops/mount_edges.h"
#include "mfsfuse/client/ops/names.h"
#include "mfsfuse/client/ops/open.h"
#include "mfsfuse/client/ops/readdir.h"
#include "mfsfuse/client/ops/symlink.h"
#include "mfsfuse/client/ops/xattr.h"
#include "mfsfuse/client/session/forgetting.h"
#include "mfsfuse/client/session/thread.h"
#include "mfsfuse/client/session/watchdog.h"
#include "mfsfuse/client/session/working_directories.h"
#include "mfsfuse/wire/daemon_link.h"
#include "mfsfuse/wire/program.h"
#include "mfsfuse/wire/sockets.h"
#include "mfsfuse/wire/start_thread.h"
#include "mfsfuse/wire/upgrade.h"

#define CONFIG_SECONDS 5
#define REAP_MS 1000
#define OPTION_RESUME 256
#define TIMEOUT_MIN_MS 6000u

static struct {
	const char *mountpoint;
	const char *key_path;
	bool standalone;
	bool daemon_fds;
	int copies_fd; /* from the previous program of this process, or -1 */
	struct err err;
} opt = {.copies_fd = -1};

static pthread_mutex_t config_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t config_cond = PTHREAD_COND_INITIALIZER;
static bool configured;

/* ------------------------------------------------------------------ FUSE */

static const struct fuse_lowlevel_ops operations = {
	.init = client_init,
	.lookup = replay_lookup,
	.forget = client_forget_one,
	.forget_multi = client_forget_multi,
	.getattr = replay_getattr,
	.setattr = replay_setattr,
	.readlink = client_readlink,
	.access = client_access,
	.statfs = client_statfs,
	.mknod = replay_mknod,
	.mkdir = replay_mkdir,
	.symlink = replay_symlink,
	.link = client_link,
	.unlink = replay_unlink,
	.rmdir = replay_rmdir,
	.rename = replay_rename,
	.open = replay_open,
	.create = client_create,
	.tmpfile = client_tmpfile,
	.opendir = mount_edges_opendir,
	.release = client_release,
	.releasedir = client_release,
	.flush = client_flush,
	.read = client_read,
	.write = client_write,
	.readdir = client_readdir,
	.readdirplus = client_readdirplus,
	.fsync = client_fsync,
	.fsyncdir = client_fsync,
	.fallocate = client_fallocate,
	.lseek = client_lseek,
	.copy_file_range = client_copy,
	.setxattr = client_setxattr,
	.getxattr = client_getxattr,
	.listxattr = client_listxattr,
	.removexattr = client_removexattr,
	.getlk = client_getlk,
	.setlk = client_setlk,
	.flock = client_flock,
	.ioctl = client_ioctl,
};

/* ------------------------------------------------------------------ configuration */

static void take_node(const Mosix__MfsNode *n)
{
	struct node_config c = {
		.number = n->node,
		.name = n->name ? n->name : "",
		.addr = {.sin_family = AF_INET, .sin_port = htons((uint16_t)n->port)},
		.self = n->self,
	};

	if (n->port > UINT16_MAX || strchr(c.name, '/') ||
	    (!c.self && (!n->address || inet_pton(AF_INET, n->address, &c.addr.sin_addr) != 1)))
		log_err("node %u has no usable address", n->node);
	else if (peer_configure(&c) < 0)
		log_err("node %u cannot be added", n->node);
}

static void take_config(const Mosix__MfsConfig *c)
{
	client.journal = c->journal;
	if (c->has_key && c->key.len == KEY_SIZE)
		peers_set_key(c->key.data);
	for (size_t i = 0; i < c->n_nodes; i++)
		take_node(c->nodes[i]);
	peers_sweep();
	LOCK_SCOPE(&config_lock);
	configured = true;
	pthread_cond_signal(&config_cond);
}

static void wait_for_config(void)
{
	const struct timespec end = clock_deadline(CONFIG_SECONDS * 1000);

	LOCK_SCOPE(&config_lock);
	while (!configured &&
	       pthread_cond_clockwait(&config_cond, &config_lock, CLOCK_MONOTONIC, &end) == 0)
		;
}

/* Configures a node from "N=ADDRESS:PORT" or "N=self". */
static int take_node_text(const char *text, struct err *e)
{
	struct node_config c = {.name = ""};
	char *end;

	/* number_take() would refuse the sign and blanks that the option allows. */
	c.number = (uint32_t)strtoul(text, &end, 10);
	if (*end != '=')
		return err_set(e, -EINVAL, "%s is not NUMBER=ADDRESS:PORT", text);
	if (strcmp(end + 1, "self") == 0)
		c.self = true;
	else if (net_parse_address(end + 1, &c.addr, e) < 0)
		return -EINVAL;
	if (peer_configure(&c) < 0)
		return err_set(e, -EINVAL, "%s: no such node number", text);
	return 0;
}

/* ------------------------------------------------------------------ start */

static void *wait_for_term(void *arg)
{
	sigset_t *set = arg;
	int sig;

	for (;;) {
		if (sigwait(set, &sig) != 0)
			continue;
		log_info("unmounting %s", opt.mountpoint);
		if (client.sealed_se)
			umount2(CONF_MFS_SEALED, MNT_DETACH);
		/* If the mount is busy, detach it; the session ends with its last user. */
		if (umount2(opt.mountpoint, 0) < 0)
			umount2(opt.mountpoint, MNT_DETACH);
	}
	return NULL;
}

static sigset_t term_signals;

/* Must run before any thread starts, and --node starts one. */
static void block_signals(void)
{
	sigemptyset(&term_signals);
	sigaddset(&term_signals, SIGTERM);
	sigaddset(&term_signals, SIGINT);
	pthread_sigmask(SIG_BLOCK, &term_signals, NULL);
}

/*
 * Runs "mount.mfs --again", so that other mount points such as /mfs show the new mount. It needs
 * its own process because it blocks until we serve. It must not inherit /dev/fuse: our death goes
 * unnoticed while any process has that open.
 */
static void mount_again(void)
{
	const pid_t pid =
		child_fork(&(struct child_setup){.close_fds = true, .unblock_signals = true}, NULL);

	if (pid != 0) {
		child_wait(pid);
		return;
	}
	if (child_fork(&(struct child_setup){0}, NULL) == 0)
		execl(MOUNT_MFS, "mount.mfs", "--again", (char *)NULL);
	_exit(0);
}

static void *serve_kernel(void *arg)
{
	exit(session_run() == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

static int tick(struct chan *c)
{
	const int r = closes_tick(c);

	contents_expire();
	callers_expire();
	output_barrier_expire();
	return r < 0 ? r : usage_report(c, session_fetched(false), session_fetched(true));
}

static int start_client(struct err *e)
{
	static struct dlink_ops ops = {.config = take_config,
				       .tick = tick,
				       .barrier = closes_begin_barrier,
				       .woken = closes_answer_barriers};
	uint8_t key[KEY_SIZE];
	bool resumed;
	int r = watchdog_start();

	if (r == 0)
		r = thread_start(wait_for_term, &term_signals, 0);
	if (r < 0)
		return err_sys(e, r, "cannot start a thread");
	if (opt.key_path) {
		r = net_load_key(opt.key_path, key, e);
		if (r < 0)
			return r;
		peers_set_key(key);
		explicit_bzero(key, sizeof(key));
	}
	r = session_open(opt.daemon_fds, e);
	if (r < 0)
		return r;
	if (!opt.standalone) {
		callers_init();
		ops.wake_fd = closes_open_wake_fd();
		r = dlink_start(&ops);
		if (r < 0)
			return err_sys(e, r, "cannot start a thread");
	}
	resumed = session_is_resumed();
	/* Requests must not fail for lack of node addresses, nor mount.mfs for lack of ".home". */
	if (!opt.standalone)
		wait_for_config();
	r = session_start(opt.mountpoint, &operations, opt.copies_fd, e);
	if (r == 0)
		r = subscriptions_start(opt.mountpoint);
	if (r == 0 && !opt.standalone && !resumed)
		mount_again();
	if (r < 0)
		return r;
	r = thread_start(serve_kernel, NULL, 0);
	if (r == 0 && !opt.standalone)
		r = working_dirs_start();
	return r < 0 ? err_sys(e, r, "cannot start a thread") : 0;
}

/* ------------------------------------------------------------------ command line */

static error_t parse_option(int c, char *arg, struct argp_state *state)
{
	switch (c) {
	case 'n':
		opt.standalone = true;
		if (take_node_text(arg, &opt.err) < 0)
			argp_error(state, "%s", opt.err.text);
		return 0;
	case 'k':
		opt.key_path = arg;
		return 0;
	case 'p':
		client.no_tls = true;
		return 0;
	case 's':
		client.server_sock = arg;
		return 0;
	case 'K':
		opt.daemon_fds = true;
		return 0;
	case 't':
		client.timeout_ms = (unsigned int)number_after(arg + (*arg == '+'), "", 10) * 1000;
		if (client.timeout_ms < TIMEOUT_MIN_MS)
			argp_error(state, "a timeout of %s seconds is too short", arg);
		return 0;
	case OPTION_RESUME:
		opt.copies_fd = (int)number_after(arg, "", 10);
		return 0;
	case ARGP_KEY_ARG:
		if (opt.mountpoint)
			return ARGP_ERR_UNKNOWN;
		opt.mountpoint = arg;
		return 0;
	case ARGP_KEY_NO_ARGS:
		argp_usage(state);
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

const char *argp_program_version = "mosix-mfs " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static const struct argp_option options[] = {
		{"node", 'n', "N=ADDRESS:PORT", 0, "add a node, without mosixd; N=self: this one",
		 0},
		{"key", 'k', "FILE", 0, "read the cluster key from FILE, with --node", 0},
		{"plain", 'p', NULL, 0, "use no key and no encryption, with --node", 0},
		{"socket", 's', "PATH", 0, "socket of this node's file server", 0},
		{"kept", 'K', NULL, 0, "descriptors 4 to 7 outlive this process", 0},
		{"timeout", 't', "SECONDS", 0, "time to wait for an unreachable node (10)", 0},
		{"resume", OPTION_RESUME, "FD", OPTION_HIDDEN, NULL, 0},
		{0},
	};
	static const struct program program = {
		.name = "mosix-mfs",
		.options = options,
		.parse = parse_option,
		.args_doc = "MOUNTPOINT",
		.doc = "Mounts the files of all nodes. Started by mosixd.",
		.start = start_client,
	};
	int status;

	block_signals();
	peers_on_first_use(peer_thread);
	inodes_on_free(forget_inode);
	status = program_start(&program, argc, argv);
	if (status != EXIT_SUCCESS)
		return status;
	for (;;) {
		upgrade_wait(REAP_MS, session_upgrade);
		/* Nobody else waits for the mosix-mfs-inotify of our previous program. */
		(void)waitpid(-1, NULL, WNOHANG);
	}
}
