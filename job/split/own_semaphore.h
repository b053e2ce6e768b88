/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of mosix-far.so for the semaphores that Python creates in a child. If only forks are to
 * share one, Python removes its name at once; `import joblib` and tqdm cause that too. A file in
 * /dev/shm would pull the child home for nothing. So such a semaphore begins as shared memory, and
 * gets its file only when its thread writes or forks, and so might pass the random name on.
 */
#ifndef MOSIX_JOB_SPLIT_OWN_SEMAPHORE_H
#define MOSIX_JOB_SPLIT_OWN_SEMAPHORE_H

#include <semaphore.h>
#include <sys/types.h>

/* Like sem_open() for a free @name: a slash, and up to FAR_NAME_BYTES with the NUL. */
sem_t *own_semaphore_new(const char *name, mode_t mode, unsigned int value);
/*
 * Creates the file that this thread still owes, if any. If it cannot, own_semaphore_new() fails
 * from then on. Safe in a signal handler.
 */
void own_semaphore_publish(void);
/* Returns true if this thread has owed the file for @name, which it no longer does. */
bool own_semaphore_unlink(const char *name);
/* Returns false if @s, which may be NULL, is not from own_semaphore_new(). */
bool own_semaphore_close(sem_t *s);

#endif
