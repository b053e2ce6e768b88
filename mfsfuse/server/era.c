/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores the era's number (era.h) in two files: one in /run for the next server of this boot, and
 * one on disk for the next boot. The file on disk holds no number while other nodes can change
 * files, so that a power cut begins a new era.
 */
#include "mfsfuse/server/era.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/session/connection.h"
#include "mfsfuse/server/tracker/local_files.h"
#include "mfsfuse/wire/start_thread.h"

#define BOOT_FILE CONF_RUN "/mfs-era"
#define DISK_FILE CONF_STATE "/mfs-era"
#define ERA_IN_USE 0 /* in DISK_FILE while other nodes can change files */

/* Protects the file on disk together with server.shutting_down. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static uint64_t read_number(const char *path)
{
	uint64_t number;

	return file_read_number(AT_FDCWD, path, 16, &number) < 0 ? 0 : number;
}

static int open_number(const char *path)
{
	return open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
}

/* Overwrites the file in place, which works even on a full disk. */
static int write_number(int fd, uint64_t number)
{
	char text[32];
	int n = snprintf(text, sizeof(text), "%016" PRIx64 "\n", number), r = 0;

	if (fd < 0 || pwrite(fd, text, (size_t)n, 0) != n || fsync(fd) < 0)
		r = errno ? -errno : -EIO;
	if (r < 0)
		log_warn("Cannot write the file mfs-era: %s", strerror(-r));
	return r;
}

static int write_era_file(const char *path, uint64_t number)
{
	_cleanup_fd_ int fd = open_number(path);

	return write_number(fd, number);
}

static void shut_remote_session(struct session *s, void *arg)
{
	if (conn_key(s))
		session_shut(s);
}

static void flush_and_save_era(void)
{
	/* Open the file first, so that its file system cannot be unmounted meanwhile. */
	_cleanup_fd_ int fd = open_number(DISK_FILE);

	sessions_each(shut_remote_session, NULL);
	mounts_sync();
	LOCK_SCOPE(&lock);
	if (atomic_load(&server.shutting_down) && write_number(fd, server.era) == 0)
		log_info("Flushed all changes from other nodes to disk");
}

/* SIGPWR comes from era_end(), SIGTERM from the service manager when the machine shuts down. */
static void end_signals(sigset_t *ret)
{
	sigemptyset(ret);
	sigaddset(ret, SIGPWR);
	sigaddset(ret, SIGTERM);
}

static void *era_thread(void *arg)
{
	sigset_t set;
	int sig;

	end_signals(&set);
	for (;;) {
		if (sigwait(&set, &sig))
			continue;
		if (sig == SIGTERM)
			atomic_store(&server.shutting_down, true);
		flush_and_save_era();
		if (sig == SIGTERM)
			_exit(EXIT_SUCCESS);
	}
	return arg;
}

int era_start(void)
{
	uint64_t number = read_number(BOOT_FILE);
	struct stat st;
	sigset_t set;

	if (stat(DISK_FILE, &st) == 0)
		server.former_nsec = file_time_nsec(st.st_mtim);
	if (!number)
		number = read_number(DISK_FILE);
	/*
	 * If the old number stays on disk, the next power cut would go unnoticed: begin a new era.
	 */
	if (write_era_file(DISK_FILE, ERA_IN_USE) < 0)
		number = 0;
	if (!number && getrandom(&number, sizeof(number), 0) != sizeof(number))
		return -EIO;
	server.era = number | 1;
	(void)write_era_file(BOOT_FILE, server.era);
	end_signals(&set);
	pthread_sigmask(SIG_BLOCK, &set, NULL);
	return thread_start(era_thread, NULL, 0);
}

void era_end(bool ends)
{
	LOCK_SCOPE(&lock);
	if (server.era && ends != atomic_exchange(&server.shutting_down, ends)) {
		if (ends)
			(void)kill(getpid(), SIGPWR);
		else
			(void)write_era_file(DISK_FILE, ERA_IN_USE);
	}
}
