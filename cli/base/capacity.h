/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Says how many tasks at a time keep the cluster busy. */
#ifndef MOSIX_CLI_BASE_CAPACITY_H
#define MOSIX_CLI_BASE_CAPACITY_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

#define CAPACITY_TASKS_MAX 1024u

/* Returns the node's usable CPUs, rounded up; 0 if it takes no jobs of the asking node now. */
uint32_t capacity_cpus(const Mosix__NodeRow *row);
/* Returns the number of tasks for @cpus, from 2 to CAPACITY_TASKS_MAX. */
unsigned int capacity_tasks(uint64_t cpus);

#endif
