/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises a child's stand-ins in /proc; see host_ties.h. */
#include "job/watcher/host_ties.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/relayed_name.h"
#include "ckpt/process/snapshot.h"
#include "common/fd.h"
#include "job/container/descriptor_spec.h"

static bool is_same_file(const struct holding *h, pid_t pid, int fd)
{
	return syscall(SYS_kcmp, h->pid, pid, KCMP_FILE, h->number, fd) == 0;
}

/* A new deputy cannot see readers outside its host, and reads ahead unless it sees one inside. */
static bool is_tied_input(const struct holding *h, const Mosix__JobSpec *spec,
			  const struct stdio *stdio)
{
	const unsigned int stream = stdio_find_stream(stdio, holding_link(h).s);
	const struct stream_kind kind = descriptor_spec_stream(spec, stream).kind;
	struct proc_stat st;

	return kind.is_on_demand && (!kind.lends_pipe || proc_stat(h->pid, &st) < 0 ||
				     !is_same_file(h, st.parent, h->number));
}

const char *host_ties_of_program(pid_t pid, const Mosix__JobSpec *spec, const struct stdio *stdio)
{
	_cleanup_snapshot_ struct snapshot *s = NULL;

	if (!spec->automatic)
		return NULL;
	s = snapshot_take_of(&pid, 1);
	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		if (is_tied_input(h, spec, stdio))
			return "has the shared input of a child job; give it </dev/null";
	return snapshot_error(s) < 0 ? "" : NULL;
}

/* The kernel merges neighbouring pages of this kind, so look at both ends. */
static int has_far_semaphore(void *unused, const struct proc_mapping *m)
{
	uint64_t marks[2] = {0};
	const struct iovec own = {marks, sizeof(marks)};
	const struct iovec theirs[] = {
		{(void *)(uintptr_t)(m->start + FAR_MARK_OFFSET), sizeof(*marks)},
		{(void *)(uintptr_t)(m->end - FAR_PAGE_BYTES + FAR_MARK_OFFSET), sizeof(*marks)}};

	if (m->dev || m->writable || m->executable ||
	    process_vm_readv(m->pid, &own, 1, theirs, 2, 0) < 0)
		return 0;
	return marks[0] == FAR_MARK || marks[1] == FAR_MARK;
}

const char *host_ties_of_process(pid_t pid, pid_t top, const uint32_t *file_fds, size_t count)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		bool is_tied = holding_is(h, RELAYED_PREFIX);

		for (size_t i = 0; is_tied && i < count; i++)
			is_tied = !is_same_file(h, top, (int)file_fds[i]);
		if (is_tied)
			return "appends to the shared output file of a child job, or has opened it "
			       "again; give it a pipe or a file of its own";
	}
	if (proc_maps_each(pid, has_far_semaphore, NULL) > 0)
		return "has inherited the semaphores of a worker that has left; start it from the "
		       "parent job";
	return snapshot_error(s) < 0 ? "" : NULL;
}
