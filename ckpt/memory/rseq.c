/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the threads' rseq areas in criu's core images, and saves and restores their contents. See
 * rseq.h.
 */
#include "ckpt/memory/rseq.h"

#include <errno.h>
#include <sys/param.h>
#include <sys/uio.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/system/proc.h"

static int add_area(struct rseq_areas *p, pid_t number, const Image__Rseq *r)
{
	const struct rseq_area area = {
		.inner_tid = number, .address = r->address, .size = MIN(r->size, RSEQ_MAX)};

	return ARRAY_APPEND(p->list, p->size, p->count, area);
}

int rseq_find(struct rseq_areas *p, const char *name, const uint8_t *img, size_t len)
{
	const pid_t number = (pid_t)number_after(name, "core-", 10);
	size_t pos = IMAGE_HEADER, size;
	const uint8_t *entry;
	int r = image_check(img, len, IMAGE_MAGIC_CORE);

	while (r == 0 && (r = image_next(img, len, &pos, &entry, &size)) > 0) {
		_cleanup_(msg_freep) Image__Core *core =
			size > CHAN_FRAME_MAX ? NULL
					      : msg_unpack(&image__core__descriptor, entry, size);
		const Image__Rseq *area =
			core && core->thread_core ? core->thread_core->rseq : NULL;

		r = area && area->address ? add_area(p, number, area) : 0;
	}
	return r;
}

static int find_thread(void *arg, pid_t pid, pid_t tid)
{
	struct rseq_areas *p = arg;
	pid_t number;

	if (proc_ns_pid(tid, &number) < 0)
		return 0;
	for (size_t i = 0; i < p->count; i++) {
		if (p->list[i].inner_tid == number)
			p->list[i].tid = tid;
	}
	return 0;
}

int rseq_save(struct rseq_areas *p, const char *cgroup)
{
	int r = p->count ? tasks_each_thread(cgroup, find_thread, p) : 0;

	for (size_t i = 0; r == 0 && i < p->count; i++) {
		struct rseq_area *x = &p->list[i];
		struct iovec own = {x->bytes, x->size};
		struct iovec theirs = {(void *)(uintptr_t)x->address, x->size};

		if (!x->tid)
			r = -ESRCH;
		else if (process_vm_readv(x->tid, &own, 1, &theirs, 1, 0) != (ssize_t)x->size)
			r = -EFAULT;
	}
	return r;
}

int rseq_put_back(const struct rseq_areas *p)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct rseq_area *x = &p->list[i];
		struct iovec own = {(void *)(uintptr_t)x->bytes, x->size};
		struct iovec theirs = {(void *)(uintptr_t)x->address, x->size};

		if (process_vm_writev(x->tid, &own, 1, &theirs, 1, 0) != (ssize_t)x->size)
			return -EFAULT;
	}
	return 0;
}
