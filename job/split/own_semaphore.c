/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the one semaphore of each thread that lacks its file; see own_semaphore.h. */
#include "job/split/own_semaphore.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "ckpt/process/far_semaphore.h"

static const char mark[] = "MOSIXOW"; /* at FAR_MARK_OFFSET */

/* The errno of a file that could not be made. A pool would start workers for ever without it. */
static atomic_int late_error;

static thread_local struct {
	sem_t *_Atomic semaphore; /* or NULL */
	char path[sizeof(FAR_FILE_PREFIX) + FAR_NAME_BYTES];
	mode_t mode;
} owed __attribute__((tls_model("initial-exec")));

/* A split recognises the semaphore by this name. */
static void *map_memory(void)
{
	const int fd = memfd_create(FAR_MEMFD_NAME, MFD_CLOEXEC);
	void *memory = MAP_FAILED;

	if (fd < 0)
		return MAP_FAILED;
	if (ftruncate(fd, sizeof(sem_t)) == 0)
		do
			memory = mmap(NULL, sizeof(sem_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd,
				      0);
		while (memory == MAP_FAILED && errno == EINTR);
	close(fd);
	return memory;
}

sem_t *own_semaphore_new(const char *name, mode_t mode, unsigned int value)
{
	sem_t *s;

	if (late_error) {
		errno = late_error;
		return SEM_FAILED;
	}
	s = map_memory();
	if (s == MAP_FAILED)
		return SEM_FAILED;
	if (sem_init(s, true, value) < 0) {
		munmap(s, sizeof(*s));
		return SEM_FAILED;
	}
	memcpy((char *)s + FAR_MARK_OFFSET, mark, sizeof(mark));
	snprintf(owed.path, sizeof(owed.path), FAR_FILE_PREFIX "%s", name + 1);
	owed.mode = mode;
	owed.semaphore = s;
	return s;
}

static bool move_into_file(sem_t *s, int fd)
{
	const void *mapped;

	if (pwrite(fd, s, sizeof(*s), 0) != sizeof(*s))
		return false;
	do
		mapped = mmap(s, sizeof(*s), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
	while (mapped != s && errno == EINTR);
	return mapped == s;
}

/* After a failure the name is missing, so no other process works with a mere copy. */
void own_semaphore_publish(void)
{
	sem_t *s = owed.semaphore ? atomic_exchange(&owed.semaphore, NULL) : NULL;
	int fd;

	if (!s)
		return;
	fd = open(owed.path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, owed.mode);
	if (fd < 0) {
		late_error = errno;
		return;
	}
	if (!move_into_file(s, fd)) {
		late_error = errno;
		(void)unlink(owed.path);
	}
	close(fd);
}

bool own_semaphore_unlink(const char *name)
{
	return *name == '/' && strcmp(name + 1, owed.path + strlen(FAR_FILE_PREFIX)) == 0 &&
	       atomic_exchange(&owed.semaphore, NULL);
}

bool own_semaphore_close(sem_t *s)
{
	return s && memcmp((char *)s + FAR_MARK_OFFSET, mark, sizeof(mark)) == 0 &&
	       munmap(s, sizeof(*s)) == 0;
}
