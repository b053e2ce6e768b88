/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A thread that repeats a round of work while there is any, within a small share of a CPU. */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_SWEEPER_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_SWEEPER_H

#include <semaphore.h>

struct sweeper {
	bool (*sweep)(void);   /* returns true if another round is needed */
	unsigned int pause_ms; /* between two rounds, unless sweeper_wake() asks for one */
	sem_t wanted;
};

/* Begins with a round. Returns 0 or a negative errno. */
int sweeper_start(struct sweeper *s);
/* Asks for a round soon. Any lock may be held. */
void sweeper_wake(struct sweeper *s);

#endif
