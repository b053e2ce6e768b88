/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a descriptor's kind and name in /proc; see descriptor_title.h. */
#include "common/files/descriptor_title.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define NAME_SHOWN 200

static const char *kind_of_socket(const char *link)
{
	char protocol[32] = "";

	(void)getxattr(link, "system.sockprotoname", protocol, sizeof(protocol) - 1);
	if (strstr(protocol, "TCP"))
		return "a TCP socket";
	if (strstr(protocol, "UDP"))
		return "a UDP socket";
	if (strstr(protocol, "NETLINK"))
		return "a netlink socket";
	return strstr(protocol, "UNIX") ? "a unix socket" : "a socket";
}

static const char *kind_of_file(mode_t mode)
{
	if (S_ISFIFO(mode))
		return "the named pipe ";
	if (S_ISDIR(mode))
		return "the directory ";
	return S_ISCHR(mode) || S_ISBLK(mode) ? "the device " : "the file ";
}

struct descriptor_title descriptor_title(pid_t pid, int fd)
{
	char link[64], target[NAME_SHOWN] = "";
	const char *kind, *name = "";
	struct descriptor_title title;
	struct statx st;

	snprintf(link, sizeof(link), "/proc/%d/fd/%d", (int)pid, fd);
	if (readlink(link, target, sizeof(target) - 1) < 0 ||
	    statx(AT_FDCWD, link, AT_STATX_DONT_SYNC, STATX_TYPE, &st) < 0) {
		kind = "a file";
	} else if (*target == '/') {
		kind = kind_of_file(st.stx_mode);
		name = target;
	} else if (S_ISSOCK(st.stx_mode)) {
		kind = kind_of_socket(link);
	} else if (S_ISFIFO(st.stx_mode)) {
		kind = "a pipe";
	} else {
		kind = "the kernel object ";
		name = target;
	}
	snprintf(title.s, sizeof(title.s), "%s%s (descriptor %d)", kind, name, fd);
	return title;
}
