/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens the deputy's pipes through /proc, with the user's rights; see lent_pipes.h. */
#include "job/guest/family/lent_pipes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/file_user.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"

static const Mosix__Descriptor *find_shared(const Mosix__JobSpec *spec, unsigned int stream)
{
	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->on_demand && spec->descriptors[i]->source == stream)
			return spec->descriptors[i]->unused ? NULL : spec->descriptors[i];
	return NULL;
}

/* Opens nothing but an anonymous pipe, so it cannot block. */
static int open_pipe(pid_t pid, uint32_t number, char ret_key[STDIO_KEY_MAX])
{
	_cleanup_fd_ int place = open(proc_path(pid, "fd/%u", number).s, O_PATH | O_CLOEXEC);

	if (place < 0 || readlink(fd_link(place).s, ret_key, STDIO_KEY_MAX - 1) < 0 ||
	    strncmp(ret_key, "pipe:[", strlen("pipe:[")) != 0)
		return -1;
	return fd_reopen(place, O_RDONLY);
}

/* The deputy is a process of the user, and may have executed a privileged program. */
static int open_as_user(const Mosix__JobSpec *spec, pid_t pid, uint32_t number,
			char ret_key[STDIO_KEY_MAX])
{
	const struct file_user user = job_spec_user(spec);
	struct capabilities all, none;
	int fd = -1;

	if (capabilities_call(SYS_capget, &all) < 0)
		return -1;
	none = all;
	none.sets[0].effective = none.sets[1].effective = 0;
	if (file_user_become(&user) == 0 && capabilities_call(SYS_capset, &none) == 0)
		fd = open_pipe(pid, number, ret_key);
	(void)capabilities_call(SYS_capset, &all);
	file_user_become_root();
	return fd;
}

unsigned int lent_pipes_replace(const struct job_copy *c, struct streams *s, pid_t deputy, int *fd)
{
	struct stdio *stdio = streams_stdio(s);
	const unsigned int stream = stdio_find_stream(stdio, fd_link(*fd).s);
	const Mosix__Descriptor *d = find_shared(c->spec, stream);
	char key[STDIO_KEY_MAX] = "";
	int real;

	if (!d || !c->spec->exact_streams || deputy <= 0 || !job_copy_is_at_home(c) ||
	    !(streams_find_settled(s) & link_output_bit(stream)))
		return LINK_CONTROL;
	real = open_as_user(c->spec, deputy, d->number, key);
	if (real < 0)
		return LINK_CONTROL;
	/* The old end stays open until we exit, or the deputy would close its pipe. */
	*fd = real;
	memcpy(stdio->pipe_keys[stream], key, sizeof(key));
	return stream;
}
