/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the semaphores in a small table; see semaphores.h. */
#include "cli/run/family/semaphores.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>

static struct semaphore table[FAR_SEMAPHORES_MAX];

static struct semaphore *find_real(const sem_t *real)
{
	for (struct semaphore *s = table; s < table + FAR_SEMAPHORES_MAX; s++)
		if (s->real == real)
			return s;
	return NULL;
}

struct semaphore *semaphores_find(uint64_t key)
{
	for (struct semaphore *s = table; s < table + FAR_SEMAPHORES_MAX; s++)
		if (s->real && s->key == key)
			return s;
	return NULL;
}

int semaphores_adopt(uint64_t address, int fd)
{
	struct semaphore *unused = find_real(NULL);
	sem_t *real;

	if (!unused)
		return -EMFILE;
	real = mmap(NULL, sizeof(*real), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (real == MAP_FAILED)
		return -errno;
	*unused = (struct semaphore){.key = address, .real = real};
	return 0;
}

int semaphores_open(const char name[FAR_NAME_BYTES])
{
	struct semaphore *unused = find_real(NULL);
	const struct semaphore *earlier;
	sem_t *real;

	if (!memchr(name, '\0', FAR_NAME_BYTES))
		return -ENAMETOOLONG;
	real = sem_open(name, 0);
	if (real == SEM_FAILED)
		return -errno;
	earlier = find_real(real);
	if (earlier || !unused) {
		sem_close(real);
		return earlier ? (int)earlier->key : -EMFILE;
	}
	*unused = (struct semaphore){.key = (uint64_t)(unused - table) + 1, .real = real};
	return (int)unused->key;
}

void semaphores_post(uint64_t behind)
{
	for (struct semaphore *s = table; s < table + FAR_SEMAPHORES_MAX; s++) {
		if (s->streams & behind)
			continue;
		for (s->streams = 0; s->late_posts; s->late_posts--)
			(void)sem_post(s->real);
	}
}
