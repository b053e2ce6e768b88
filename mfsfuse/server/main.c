/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfsd serves this node's files to the other nodes, with the credentials of the requesting
 * user. This file starts the server, accepts connections, applies the daemon's configuration and
 * runs the periodic clean-up. It also disconnects clients that still use an earlier cluster key.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/preamble.h"
#include "common/net/stream.h"
#include "common/number.h"
#include "common/scope_lock.h"
#include "common/version.h"
#include "mfsfuse/server/base/closer.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/group_closer.h"
#include "mfsfuse/server/daemon_requests.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/era.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/locks/local_requests.h"
#include "mfsfuse/server/locks/transfers.h"
#include "mfsfuse/server/receiver.h"
#include "mfsfuse/server/session/attributes.h"
#include "mfsfuse/server/session/connection.h"
#include "mfsfuse/server/session/fleeting_files.h"
#include "mfsfuse/server/session_end.h"
#include "mfsfuse/server/sharing/local_mappings.h"
#include "mfsfuse/server/sharing/lone_mappers.h"
#include "mfsfuse/server/sharing/running_programs.h"
#include "mfsfuse/server/survey/survey.h"
#include "mfsfuse/server/tracker/requests.h"
#include "mfsfuse/server/tracker/watch.h"
#include "mfsfuse/server/upgrade/saved_sessions.h"
#include "mfsfuse/server/upgrade/upgrade.h"
#include "mfsfuse/wire/daemon_link.h"
#include "mfsfuse/wire/program.h"
#include "mfsfuse/wire/sockets.h"
#include "mfsfuse/wire/start_thread.h"

/* Descriptors that pins may not use: they are reserved for open files and connections. */
#define RESERVED_FDS 8192u
#define CLEAN_UP_MS 2000
#define OPTION_RESUME 256

static struct {
	const char *listen; /* standalone: no daemon */
	const char *key_path;
	const char *root;
	const char *socket;
	bool no_tls;
	int sessions_fd; /* from the previous program of this process, or -1 */
} opt = {.root = "/", .socket = MFS_SERVER_SOCK, .sessions_fd = -1};

static pthread_mutex_t key_lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next three */
static uint8_t key[KEY_SIZE];
static unsigned int key_number;    /* 0: there is none yet */
static uint64_t old_keys_deadline; /* when connections with earlier keys end; milliseconds */

/* ------------------------------------------------------------------ connections */

static void install_key(const uint8_t new_key[KEY_SIZE], uint32_t grace)
{
	if (key_number && memcmp(key, new_key, KEY_SIZE) == 0)
		return;
	memcpy(key, new_key, KEY_SIZE);
	key_number++;
	old_keys_deadline = (uint64_t)clock_ms() + (uint64_t)grace * 1000;
}

static void apply_config(const Mosix__MfsConfig *c)
{
	FAIL_POINT("mfs/configure");
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (c->nodes[i]->self)
			server.node = c->nodes[i]->node;
	}
	pthread_mutex_lock(&key_lock);
	if (c->has_key && c->key.len == KEY_SIZE)
		install_key(c->key.data, c->grace);
	pthread_mutex_unlock(&key_lock);
	exports_configure(c);
	survey_enable(c->sealed_trees);
	era_end(c->ends);
}

static void shut_old_key(struct session *s, void *arg)
{
	const unsigned int number = conn_key(s);

	if (number && number != key_number)
		session_shut(s);
}

/* Disconnects clients that still use an earlier key, once they have had time to get the new one. */
static void end_old_keys(void)
{
	LOCK_SCOPE(&key_lock);
	if (key_number > 1 && (uint64_t)clock_ms() >= old_keys_deadline)
		sessions_each(shut_old_key, NULL);
}

/* Starts to serve a connection whose preamble has been read. */
static void accept_peer(int fd)
{
	unsigned int number;
	struct stream *s;
	int r = -ENOKEY;

	net_tune(fd);
	pthread_mutex_lock(&key_lock);
	number = key_number;
	if (opt.no_tls)
		r = stream_new_plain(&s, fd);
	else if (number && !atomic_load(&server.shutting_down))
		r = stream_new_bulk_tls(&s, fd, true, "mfs", key);
	else
		fd_close(fd);
	pthread_mutex_unlock(&key_lock);
	if (r == 0)
		r = receiver_start(s, number);
	if (r < 0)
		log_warn("Cannot serve a new connection: %s", strerror(-r));
}

static void accept_local(int fd)
{
	struct stream *s;

	if (stream_new_plain(&s, fd) == 0)
		receiver_start(s, 0);
}

/* Reads the preamble in standalone mode, as the daemon does before it hands a connection over. */
static void accept_standalone(int fd)
{
	const struct timeval limit = {.tv_sec = 5};
	uint8_t buf[PREAMBLE_SIZE];
	struct preamble p;

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
	if (fd_read_full(fd, buf, sizeof(buf)) == 0 && preamble_unpack(buf, &p) == 0 &&
	    p.kind == PREAMBLE_MFS)
		accept_peer(fd);
	else
		fd_close(fd);
}

struct listener {
	int fd;
	void (*accepted)(int fd);
};

static void *listen_thread(void *arg)
{
	const struct listener *l = arg;

	for (;;) {
		int fd = accept4(l->fd, NULL, NULL, SOCK_CLOEXEC);

		if (fd >= 0)
			l->accepted(fd);
		else if (errno != EINTR && errno != ECONNABORTED)
			usleep(10000); /* out of descriptors: wait until some are closed */
	}
	return NULL;
}

static int start_listener(struct listener *l, int fd, void (*take)(int fd))
{
	l->fd = fd;
	l->accepted = take;
	return thread_start(listen_thread, l, 0);
}

static int tcp_listen(const char *text, struct err *e)
{
	_cleanup_fd_ int fd = -1;
	const int one = 1;
	struct sockaddr_in a;
	int r = net_parse_address(text, &a, e);

	if (r < 0)
		return r;
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	if (bind(fd, (const struct sockaddr *)&a, sizeof(a)) < 0 || listen(fd, 64) < 0)
		return err_sys(e, -errno, "cannot listen on %s", text);
	return steal_fd(&fd);
}

/* ------------------------------------------------------------------ start */

/* Serves a tree other than "/", for tests. The tree is bind-mounted so that mountinfo lists it. */
static int enter_root(struct err *e)
{
	if (strcmp(opt.root, "/") == 0)
		return 0;
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
	    mount(opt.root, opt.root, NULL, MS_BIND | MS_REC, NULL) < 0 || chroot(opt.root) < 0)
		return err_sys(e, -errno, "cannot make %s the served tree", opt.root);
	return 0;
}

static void raise_limits(void)
{
	struct rlimit l;

	if (getrlimit(RLIMIT_NOFILE, &l) < 0)
		return;
	l.rlim_cur = l.rlim_max;
	setrlimit(RLIMIT_NOFILE, &l);
	server.pins_max = l.rlim_max > UINT32_MAX ? UINT32_MAX : (unsigned int)l.rlim_max;
	server.pins_max -= server.pins_max > 2 * RESERVED_FDS ? RESERVED_FDS : server.pins_max / 2;
}

static int server_init(struct err *e)
{
	int r;

	request_signal_init();
	deleg_block_signals();
	raise_limits();
	umask(0);
	r = credentials_init();
	if (r < 0)
		return err_sys(e, r, "cannot read own capabilities");
	if (getrandom(&server.epoch, sizeof(server.epoch), 0) != sizeof(server.epoch))
		return err_sys(e, -EIO, "cannot get random numbers");
	server.epoch |= 1;
	server.proc = open("/proc/self", O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (server.proc < 0)
		return err_sys(e, -errno, "cannot open /proc/self; is /proc mounted?");
	r = enter_root(e);
	if (r < 0)
		return r;
	server.root = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (server.root < 0 || fchdir(server.proc) < 0 || chdir("fd") < 0)
		return err_sys(e, -errno, "cannot open the served tree");
	r = handles_init();
	if (r < 0)
		return err_sys(e, r, "cannot read the served tree");
	/* No thread may come before this: SIGTERM would end us there without a flush. */
	r = opt.listen ? 0 : era_start();
	if (r == 0)
		r = closer_start();
	if (r < 0)
		return err_sys(e, r, "cannot start a thread");
	r = group_closer_start();
	if (r < 0)
		return err_sys(e, r, "cannot start mosix-closer");
	deleg_start();
	local_maps_start();
	lone_mappers_start();
	running_programs_start();
	r = opt.sessions_fd < 0 ? 0 : sessions_restore(opt.sessions_fd);
	return r < 0 ? err_sys(e, r, "cannot take over the sessions of the previous program") : 0;
}

static int open_listeners(int *ret_local, int *ret_tcp, struct err *e)
{
	int r;

	if (*opt.socket) {
		*ret_local = unix_listen(opt.socket, 0600);
		if (*ret_local < 0)
			return err_sys(e, *ret_local, "cannot listen on %s", opt.socket);
	}
	if (!opt.listen)
		return 0;
	if (!opt.no_tls && !opt.key_path)
		return err_set(e, -EINVAL, "--listen needs --key or --plain");
	if (!opt.no_tls) {
		r = net_load_key(opt.key_path, key, e);
		if (r < 0)
			return r;
		key_number = 1;
	}
	*ret_tcp = tcp_listen(opt.listen, e);
	return *ret_tcp < 0 ? *ret_tcp : 0;
}

static int start_tracker(void)
{
	static struct listener listener;
	const int fd = unix_listen(WITNESS_SOCK, 0600);

	if (fd < 0)
		return fd;
	watch_start();
	return start_listener(&listener, fd, tracker_accept);
}

static int server_start(struct err *e)
{
	static struct dlink_ops ops = {
		.config = apply_config,
		.accept = accept_peer,
		.tick = daemon_send_statistics,
		.barrier = daemon_barrier_begin,
		.woken = daemon_barrier_poll,
	};
	static struct listener local, tcp, locks;
	int local_fd = -1, locks_fd = -1, tcp_fd = -1, r;

	/*
	 * Open the sockets first, as their paths lie outside the served tree. Start threads last.
	 */
	r = open_listeners(&local_fd, &tcp_fd, e);
	if (r == 0 && !opt.listen) {
		locks_fd = unix_listen(MFS_LOCKS_SOCK, 0600);
		if (locks_fd < 0)
			r = err_sys(e, locks_fd, "cannot listen on " MFS_LOCKS_SOCK);
	}
	if (r == 0)
		r = server_init(e);
	if (r < 0)
		return r;
	/* Without a daemon there are no exports to wait for. */
	if (opt.listen)
		exports_configure(&(Mosix__MfsConfig)MOSIX__MFS_CONFIG__INIT);
	else
		r = start_tracker();
	if (r < 0)
		return err_sys(e, r, "cannot listen on " WITNESS_SOCK);
	if (local_fd >= 0)
		r = start_listener(&local, local_fd, accept_local);
	if (r == 0 && locks_fd >= 0) {
		lock_transfers_start();
		r = start_listener(&locks, locks_fd, lock_requests_accept);
	}
	if (r == 0 && tcp_fd >= 0)
		r = start_listener(&tcp, tcp_fd, accept_standalone);
	if (r == 0 && !opt.listen) {
		ops.wake_fd = daemon_barrier_init();
		r = ops.wake_fd < 0 ? ops.wake_fd : dlink_start(&ops);
	}
	return r < 0 ? err_sys(e, r, "cannot start a thread") : 0;
}

/* ------------------------------------------------------------------ command line */

static error_t parse_option(int c, char *arg, struct argp_state *state)
{
	switch (c) {
	case 'l':
		opt.listen = arg;
		return 0;
	case 'k':
		opt.key_path = arg;
		return 0;
	case 'r':
		opt.root = arg;
		return 0;
	case 's':
		opt.socket = arg;
		return 0;
	case 'p':
		opt.no_tls = true;
		return 0;
	case OPTION_RESUME:
		opt.sessions_fd = (int)number_after(arg, "", 10);
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

const char *argp_program_version = "mosix-mfsd " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static const struct argp_option options[] = {
		{"listen", 'l', "ADDRESS:PORT", 0, "listen on this address, without a daemon", 0},
		{"key", 'k', "FILE", 0, "the cluster key, with --listen", 0},
		{"plain", 'p', NULL, 0, "neither key nor encryption, with --listen", 0},
		{"root", 'r', "DIRECTORY", 0, "serve this tree instead of /", 0},
		{"socket", 's', "PATH", 0, "socket for this node's client; \"\" = none", 0},
		{"resume", OPTION_RESUME, "FD", OPTION_HIDDEN, NULL, 0},
		{0},
	};
	static const struct program program = {
		.name = "mosix-mfsd",
		.options = options,
		.parse = parse_option,
		.doc = "Serves the files of this node to the cluster. Started by mosixd.",
		.start = server_start,
	};
	int status = program_start(&program, argc, argv);

	if (status != EXIT_SUCCESS)
		return status;
	for (;;) {
		upgrade_wait(CLEAN_UP_MS, server_upgrade);
		mounts_close_idle();
		sessions_expire();
		fleeting_expire();
		end_old_keys();
		credentials_expire();
	}
}
