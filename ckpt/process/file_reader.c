/* SPDX-License-Identifier: GPL-2.0-or-later */
/* See file_reader.h. Each change of the file-system uid from or to 0 resets some capabilities. */
#include "ckpt/process/file_reader.h"

#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

int file_reader_become(const struct file_user *user)
{
	struct capabilities c = {0};
	int r = file_user_become(user);

	if (r == 0)
		r = capabilities_call(SYS_capget, &c);
	if (r < 0)
		return r;
	/* A confined node may have only the wider capability. */
	c.sets[0].effective |= c.sets[0].permitted & 1u << CAP_DAC_READ_SEARCH
				       ? 1u << CAP_DAC_READ_SEARCH
				       : c.sets[0].permitted & 1u << CAP_DAC_OVERRIDE;
	return capabilities_call(SYS_capset, &c);
}

int file_reader_as_user(int (*fn)(void *arg), void *arg)
{
	struct capabilities c, none;
	int r = capabilities_call(SYS_capget, &c);

	if (r < 0)
		return r;
	none = c;
	none.sets[0].effective = none.sets[1].effective = 0;
	r = capabilities_call(SYS_capset, &none);
	if (r == 0)
		r = fn(arg);
	(void)capabilities_call(SYS_capset, &c);
	return r;
}

int file_reader_as_root(int (*fn)(void *arg), void *arg)
{
	struct capabilities c;
	uid_t user;
	int r;

	if (capabilities_call(SYS_capget, &c) < 0)
		return -1;
	user = file_user_set_uid(getuid());
	r = fn(arg);
	file_user_set_uid(user);
	return user && capabilities_call(SYS_capset, &c) < 0 ? -1 : r;
}

struct ioctl_call {
	int fd;
	unsigned long request;
	void *arg;
};

static int call_ioctl(void *arg)
{
	const struct ioctl_call *c = arg;

	return ioctl(c->fd, c->request, c->arg);
}

int file_reader_ioctl(int fd, unsigned long request, void *arg)
{
	return file_reader_as_root(call_ioctl, &(struct ioctl_call){fd, request, arg});
}
