/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Divides a job's CPUs among its steps; see step_room.h. The file holds the number of steps, and
 * then for each CPU the PID of its srun. A step that runs holds no lock, or the job could not move.
 */
#include "cli/slurm/step_room.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/slurm/command.h"
#include "cli/slurm/submission.h"
#include "cli/slurm/wrapper.h"

#define COUNT_LOCK 0 /* its holder counts the steps */
#define TURN_LOCK 1  /* its holder looks for room, while the other steps sleep */
#define RETRY_MS 50

static int file = -1;
static uint32_t *taken; /* indexes into the file */
static size_t taken_count;

static void lock(short type, off_t byte)
{
	struct flock l = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

	while (fcntl(file, F_SETLKW, &l) < 0)
		if (errno != EINTR)
			fail("cannot lock the job's list of steps: %s", strerror(errno));
}

static int32_t load(uint32_t index)
{
	int32_t value = 0;

	if (pread(file, &value, sizeof(value), (off_t)(index * sizeof(value))) < 0)
		fail("cannot read the job's list of steps: %s", strerror(errno));
	return value;
}

static void store(uint32_t index, int32_t value)
{
	if (pwrite(file, &value, sizeof(value), (off_t)(index * sizeof(value))) < 0)
		fail("cannot write the job's list of steps: %s", strerror(errno));
}

/* Adds @count free CPUs of @node to those taken, or none. */
static bool find_cpus(const struct step_need *need, uint32_t node, uint32_t count)
{
	uint32_t found = 0;

	for (uint32_t cpu = 0; found < count && cpu < need->node_cpus; cpu++) {
		const uint32_t index = 1 + node * need->node_cpus + cpu;
		const pid_t holder = load(index);

		if (holder <= 0 || kill(holder, 0) < 0)
			taken[taken_count + found++] = index;
	}
	taken_count += found == count ? count : 0;
	return found == count;
}

static bool find_nodes(const struct step_need *need, uint32_t *ret_nodes)
{
	uint32_t found = 0;

	taken_count = 0;
	for (uint32_t node = 0; node < need->job_nodes && found < need->nodes; node++) {
		const uint32_t tasks = tasks_on_node(need->tasks, need->nodes, found);

		if (need->allowed[node] &&
		    (!taken || find_cpus(need, node, tasks * need->task_cpus)))
			ret_nodes[found++] = node;
	}
	return found == need->nodes;
}

uint32_t step_room_take(const struct step_need *need, uint32_t *ret_nodes)
{
	const char *path = getenv(WRAPPER_STEPS);
	int32_t step;

	file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
	if (file >= 0 && !need->overlaps) {
		taken = keep(calloc((size_t)need->tasks * need->task_cpus, sizeof(*taken)));
		lock(F_WRLCK, TURN_LOCK);
	}
	while (!find_nodes(need, ret_nodes))
		poll(NULL, 0, RETRY_MS);
	if (file < 0)
		return 0;
	for (size_t i = 0; i < taken_count; i++)
		store(taken[i], getpid());
	lock(F_UNLCK, TURN_LOCK);
	lock(F_WRLCK, COUNT_LOCK);
	step = load(0);
	store(0, step + 1);
	lock(F_UNLCK, COUNT_LOCK);
	return (uint32_t)step;
}

void step_room_leave(void)
{
	while (taken_count)
		store(taken[--taken_count], 0);
}
