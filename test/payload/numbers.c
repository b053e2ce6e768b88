/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks for the device and inode numbers of files in every way that programs use.
 *
 *	numbers PATH...           prints them
 *	numbers --watch PATH...   also makes the file "ready", and fails if one changes before
 *"stop" appears. Threads keep asking, and signals keep interrupting them.
 *	numbers --beside KIND     asks at a new site while another thread "waits" for a futex,
 *"polls" or "computes", and prints whether the site has been patched
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/time.h>
#include <unistd.h>

#define PATHS_MAX 32
#define THREADS 2
#define NEW_SITE_CALLS 500
#define OP_JMP 0xe9

struct numbers {
	uint64_t dev, ino;
};

enum way { STAT, FSTAT, STATX, SYSCALL_STATX, SYSCALL_LSTAT, OWN_INSTRUCTION, WAYS };

static char **paths;
static struct numbers first[PATHS_MAX];
static uint64_t first_sums[PATHS_MAX];
static atomic_bool is_stopped;

static void check(bool holds, const char *what, const char *path, int way)
{
	if (holds)
		return;
	fprintf(stderr, "%s %s, in way %d (%s)\n", path, what, way, strerror(errno));
	_exit(1);
}

/* Go makes all calls at one such instruction, which cannot be patched. */
__attribute__((noinline, noipa)) static long own_call(long number, const char *path, void *result)
{
	__asm__ volatile("syscall"
			 : "+a"(number)
			 : "D"(path), "S"(result)
			 : "rcx", "r11", "memory");
	return number;
}

static struct numbers ask(const char *path, enum way way)
{
	struct statx x = {0};
	struct stat st = {0};
	long r;

	if (way == STAT) {
		r = stat(path, &st);
	} else if (way == FSTAT) {
		const int fd = open(path, O_PATH);

		r = fd < 0 || fstat(fd, &st) < 0 ? -1 : close(fd);
	} else if (way == STATX) {
		r = statx(AT_FDCWD, path, 0, STATX_INO, &x);
	} else if (way == SYSCALL_STATX) {
		r = syscall(SYS_statx, AT_FDCWD, path, 0, STATX_INO, &x);
	} else if (way == SYSCALL_LSTAT) {
		r = syscall(SYS_lstat, path, &st);
	} else {
		while ((r = own_call(SYS_stat, path, &st)) == -EINTR)
			;
	}
	check(r == 0, "cannot be found", path, way);
	if (way == STATX || way == SYSCALL_STATX)
		return (struct numbers){makedev(x.stx_dev_major, x.stx_dev_minor), x.stx_ino};
	return (struct numbers){st.st_dev, st.st_ino};
}

/* Adds up the inode numbers in a directory's listing. Those of mount points vary by file system. */
static uint64_t sum_of_files(const char *path)
{
	DIR *d = opendir(path);
	uint64_t sum = 0;

	check(d || errno == ENOTDIR, "cannot be opened", path, WAYS);
	if (!d)
		return 0;
	errno = 0;
	for (const struct dirent *e; (e = readdir(d));)
		sum += e->d_type == DT_REG ? e->d_ino : 0;
	check(errno == 0, "cannot be listed", path, WAYS);
	closedir(d);
	return sum;
}

static void compare_all(void)
{
	for (int i = 0; paths[i]; i++) {
		for (enum way way = 0; way < WAYS; way++) {
			const struct numbers n = ask(paths[i], way);

			check(n.dev == first[i].dev && n.ino == first[i].ino, "has other numbers",
			      paths[i], way);
		}
		check(sum_of_files(paths[i]) == first_sums[i], "lists other numbers", paths[i],
		      WAYS);
	}
}

static void *watch(void *unused)
{
	while (!is_stopped) {
		compare_all();
		usleep(500);
	}
	return NULL;
}

static void on_alarm(int signal)
{
}

static void watch_until_stopped(void)
{
	const struct itimerval often = {{0, 5000}, {0, 5000}};
	pthread_t threads[THREADS];

	sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL);
	setitimer(ITIMER_REAL, &often, NULL);
	for (int i = 0; i < THREADS; i++)
		pthread_create(&threads[i], NULL, watch, NULL);
	close(creat("ready", 0600));
	while (access("stop", F_OK) < 0) {
		compare_all();
		usleep(20000);
	}
	is_stopped = true;
	for (int i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
}

static pthread_barrier_t begun;

static void *keep_company(void *kind)
{
	const int epoll = epoll_create1(0);

	pthread_barrier_wait(&begun);
	if (strcmp(kind, "waits") == 0)
		pthread_barrier_wait(&begun);
	if (strcmp(kind, "polls") == 0)
		check(epoll_wait(epoll, &(struct epoll_event){0}, 1, -1) >= 0, "is interrupted",
		      kind, WAYS);
	while (!is_stopped)
		;
	return NULL;
}

static void ask_beside(char *kind)
{
	const struct numbers root = ask("/", STAT);
	const volatile uint8_t *site;

	pthread_barrier_init(&begun, NULL, 2);
	pthread_create(&(pthread_t){0}, NULL, keep_company, kind);
	pthread_barrier_wait(&begun);
	for (int i = 0; i < NEW_SITE_CALLS; i++) {
		struct stat st = {0};
		long r;

		__asm__ volatile("1: mov %4, %%eax; syscall; lea 1b(%%rip), %1"
				 : "=a"(r), "=r"(site)
				 : "D"("/"), "S"(&st), "i"(SYS_stat)
				 : "rcx", "r11", "memory");
		check(r == 0 && st.st_dev == root.dev && st.st_ino == root.ino, "has other numbers",
		      "/", OWN_INSTRUCTION);
	}
	puts(*site == OP_JMP ? "patched" : "held");
}

int main(int argc, char **argv)
{
	const bool watches = argc > 1 && strcmp(argv[1], "--watch") == 0;

	if (argc == 3 && strcmp(argv[1], "--beside") == 0) {
		ask_beside(argv[2]);
		return 0;
	}
	paths = argv + 1 + watches;
	for (int i = 0; paths[i]; i++) {
		check(i < PATHS_MAX, "is one too many", paths[i], STAT);
		first[i] = ask(paths[i], STAT);
		first_sums[i] = sum_of_files(paths[i]);
	}
	compare_all();
	if (watches)
		watch_until_stopped();
	for (int i = 0; paths[i]; i++)
		printf("%s %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", paths[i], first[i].dev,
		       first[i].ino, first_sums[i]);
	return 0;
}
