/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and requests the permission for AMX in other processes; see amx_permission.h. */
#include "ckpt/process/amx_permission.h"

#include <asm/prctl.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include "ckpt/process/cpu_features.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/system/proc.h"

/* The number of the tile registers in XCR0. Tests without AMX let other registers stand in. */
#define TILE_DATA TEST_NUMBER("ckpt/amx-registers", 18)

struct search {
	struct amx_holders *holders;
	const char *cgroup;
};

void amx_holders_done(struct amx_holders *h)
{
	free(h->pids);
	*h = (struct amx_holders){0};
}

static int read_permitted(struct injection *in, pid_t pid, uint64_t *ret)
{
	const uint64_t room = inject_find_room(in, pid, sizeof(*ret));
	int r, swapped;

	if (!room || inject_swap(pid, room, ret, sizeof(*ret)) < 0)
		return -EFAULT;
	r = (int)inject_call(in, SYS_arch_prctl, ARCH_GET_XCOMP_PERM, (long)room, 0, 0);
	swapped = inject_swap(pid, room, ret, sizeof(*ret));
	return r < 0 ? r : swapped;
}

static int add_if_holder(struct amx_holders *h, pid_t pid)
{
	struct injection in;
	uint64_t permitted = 0;
	pid_t inner;
	int r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), ended;

	/* A 32-bit process has no AMX, and one that dispatches its calls cannot be saved. */
	if (r == -ENOTSUP && (inject_find_site(pid).is_32bit || thread_dispatches_calls(pid)))
		return 0;
	if (r < 0)
		return r;
	r = read_permitted(&in, pid, &permitted);
	ended = inject_end(&in);
	if (r < 0 || ended < 0)
		return r < 0 ? r : ended;
	if (!(permitted >> TILE_DATA & 1))
		return 0;
	r = proc_ns_pid(pid, &inner);
	return r < 0 ? r : ARRAY_APPEND(h->pids, ARRAY_NO_CAPACITY, h->count, inner);
}

static int ask_processes(void *arg)
{
	const struct search *s = arg;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(s->cgroup, &pids);
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++)
		r = add_if_holder(s->holders, pids[i]);
	return r;
}

int amx_holders_find(struct amx_holders *h, const char *cgroup, int freeze_ms)
{
	struct search s = {h, cgroup};

	if (!(cpu_xcr0() >> TILE_DATA & 1))
		return 0;
	return thread_stops_call(cgroup, freeze_ms, ask_processes, &s);
}

int amx_permission_request(pid_t pid)
{
	struct injection in;
	uint64_t permitted = 0;
	int r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), ended;

	if (r < 0)
		return r;
	r = read_permitted(&in, pid, &permitted);
	if (r == 0 && !(permitted >> TILE_DATA & 1))
		r = (int)inject_call(&in, SYS_arch_prctl, ARCH_REQ_XCOMP_PERM, TILE_DATA, 0, 0);
	ended = inject_end(&in);
	return r < 0 ? r : ended;
}
