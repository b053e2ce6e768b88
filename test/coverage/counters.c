/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps gcov's counters in a file that all processes of a program share. build.ini links this into
 * every program and library.
 *
 * By itself gcov writes its counts when a process calls exit(), into the build directory. But our
 * tests kill processes and cut the power of nodes, and our programs change their user and their
 * root. So each process maps the file over its counters before it does anything else, and every
 * count is in the file at once. Later, "report" starts each program once more with the variable
 * WRITE_COVERAGE: the program then lets gcov write the counts of all those processes, and exits.
 *
 * A process that does not see the directory, such as one inside a job, counts for nobody.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define DIRECTORY "/run/lab-share" /* LAB_SHARE of test/lab/lab */

/* Each program and each library has its own copy of all this, and does not count it. */
#pragma GCC visibility push(hidden)
#define UNCOUNTED __attribute__((no_profile_instrument_function))

/* From counters.ld. */
extern char counters_start[], counters_end[];
extern const uint32_t counters_build_id[2];

/* From gcc's libgcov. */
void __gcov_dump(void);
void __real___gcov_init(void *info);

void __wrap___gcov_init(void *info);

/* Each object file registers here. gcov neither writes nor clears counters that it does not know.
 */
UNCOUNTED void __wrap___gcov_init(void *info)
{
	if (getenv("WRITE_COVERAGE"))
		__real___gcov_init(info);
}

/* Makes the system calls itself, because some of our libraries replace open() and its kin. */
UNCOUNTED static void map_counters(void)
{
	const size_t size = (uintptr_t)counters_end - (uintptr_t)counters_start;
	char path[sizeof(DIRECTORY) + 32];
	long fd;

	snprintf(path, sizeof(path), DIRECTORY "/%08x%08x", counters_build_id[0],
		 counters_build_id[1]);
	fd = syscall(SYS_openat, AT_FDCWD, path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);
	if (fd < 0)
		return;
	syscall(SYS_fchmod, fd, 0666); /* for other users, whatever the umask is */
	if (size && syscall(SYS_ftruncate, fd, size) == 0 &&
	    syscall(SYS_mmap, counters_start, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED,
		    fd, 0L) == -1)
		abort();
	syscall(SYS_close, fd);
}

/* Runs after the object files have registered, and before the program's own constructors. */
UNCOUNTED __attribute__((constructor(101))) static void start(void)
{
	map_counters();
	if (getenv("WRITE_COVERAGE")) {
		__gcov_dump();
		_exit(0);
	}
}
