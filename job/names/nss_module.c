/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * libnss_mosix.so.2 asks the guest for users and groups, as glibc's client of nscd would (nscd.h).
 * Some systems build glibc without that client. Only a job's nsswitch.conf names this module.
 */
#include <errno.h>
#include <grp.h>
#include <nss.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/names/nscd.h"

#pragma GCC visibility push(default)
NSS_DECLARE_MODULE_FUNCTIONS(mosix)
#pragma GCC visibility pop

struct id_text {
	char s[16];
};

static struct id_text id_text(uint32_t id)
{
	struct id_text text;

	snprintf(text.s, sizeof(text.s), "%u", id);
	return text;
}

/* Sends the request, and reads the rest of the header, after "found", into @fields. */
static enum nss_status ask(int fd, enum nscd_type type, const char *key, uint32_t *fields,
			   size_t count, int *ret_error)
{
	static const struct sockaddr_un guest = {AF_UNIX, "/run/nscd/socket"};
	uint32_t head[] = {NSCD_VERSION, type, (uint32_t)strnlen(key, NSCD_REQUEST_MAX) + 1};
	struct iovec parts[] = {{head, sizeof(head)}, {(void *)key, head[2]}};
	const struct msghdr request = {.msg_iov = parts, .msg_iovlen = 2};

	*ret_error = ENOENT;
	if (sizeof(head) + head[2] > NSCD_REQUEST_MAX)
		return NSS_STATUS_NOTFOUND;
	if (fd < 0 ||
	    TEMP_FAILURE_RETRY(connect(fd, (const struct sockaddr *)&guest, sizeof(guest))) < 0 ||
	    TEMP_FAILURE_RETRY(sendmsg(fd, &request, MSG_NOSIGNAL)) < 0 ||
	    fd_read_full(fd, head, 2 * sizeof(*head)) < 0 ||
	    fd_read_full(fd, fields, count * sizeof(*fields)) < 0)
		return NSS_STATUS_UNAVAIL;
	return head[1] ? NSS_STATUS_SUCCESS : NSS_STATUS_NOTFOUND;
}

static enum nss_status lacks_room(int *ret_error)
{
	*ret_error = ERANGE;
	return NSS_STATUS_TRYAGAIN;
}

/* Returns the next string of a reply, which has @length bytes. */
static char *take_text(char **rest, uint32_t length)
{
	char *text = *rest;

	*rest += length;
	return text;
}

static enum nss_status get_user(enum nscd_type type, const char *key, struct passwd *ret,
				char *buffer, size_t size, int *ret_error)
{
	_cleanup_fd_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	enum { NAME, PASSWORD, UID, GID, GECOS, HOME, SHELL, FIELDS };
	uint32_t f[FIELDS] = {};
	const enum nss_status status = ask(fd, type, key, f, FIELDS, ret_error);
	const size_t bytes = (size_t)f[NAME] + f[PASSWORD] + f[GECOS] + f[HOME] + f[SHELL];

	if (status != NSS_STATUS_SUCCESS)
		return status;
	if (bytes > size)
		return lacks_room(ret_error);
	if (fd_read_full(fd, buffer, bytes) < 0)
		return NSS_STATUS_UNAVAIL;
	ret->pw_name = take_text(&buffer, f[NAME]);
	ret->pw_passwd = take_text(&buffer, f[PASSWORD]);
	ret->pw_gecos = take_text(&buffer, f[GECOS]);
	ret->pw_dir = take_text(&buffer, f[HOME]);
	ret->pw_shell = buffer;
	ret->pw_uid = f[UID];
	ret->pw_gid = f[GID];
	return status;
}

static enum nss_status get_group(enum nscd_type type, const char *key, struct group *ret,
				 char *buffer, size_t size, int *ret_error)
{
	_cleanup_fd_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	enum { NAME, PASSWORD, GID, MEMBERS, FIELDS };
	uint32_t f[FIELDS] = {};
	const enum nss_status status = ask(fd, type, key, f, FIELDS, ret_error);
	const size_t padding = -(uintptr_t)buffer % alignof(char *);
	const size_t texts_at = padding + ((size_t)f[MEMBERS] + 1) * sizeof(char *);
	_cleanup_free_ uint32_t *lengths = calloc((size_t)f[MEMBERS] + 1, sizeof(*lengths));
	size_t bytes = (size_t)f[NAME] + f[PASSWORD];

	if (status != NSS_STATUS_SUCCESS)
		return status;
	if (!lengths || fd_read_full(fd, lengths, f[MEMBERS] * sizeof(*lengths)) < 0)
		return NSS_STATUS_UNAVAIL;
	for (uint32_t i = 0; i < f[MEMBERS]; i++)
		bytes += lengths[i];
	if (texts_at + bytes > size)
		return lacks_room(ret_error);
	ret->gr_mem = (void *)(buffer + padding);
	buffer += texts_at;
	if (fd_read_full(fd, buffer, bytes) < 0)
		return NSS_STATUS_UNAVAIL;
	ret->gr_name = take_text(&buffer, f[NAME]);
	ret->gr_passwd = take_text(&buffer, f[PASSWORD]);
	ret->gr_gid = f[GID];
	for (uint32_t i = 0; i < f[MEMBERS]; i++)
		ret->gr_mem[i] = take_text(&buffer, lengths[i]);
	ret->gr_mem[f[MEMBERS]] = nullptr;
	return status;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): glibc looks for these names */
enum nss_status _nss_mosix_getpwnam_r(const char *name, struct passwd *ret, char *buffer,
				      size_t size, int *ret_error)
{
	return get_user(NSCD_USER_BY_NAME, name, ret, buffer, size, ret_error);
}

enum nss_status _nss_mosix_getpwuid_r(uid_t id, struct passwd *ret, char *buffer, size_t size,
				      int *ret_error)
{
	return get_user(NSCD_USER_BY_ID, id_text(id).s, ret, buffer, size, ret_error);
}

enum nss_status _nss_mosix_getgrnam_r(const char *name, struct group *ret, char *buffer,
				      size_t size, int *ret_error)
{
	return get_group(NSCD_GROUP_BY_NAME, name, ret, buffer, size, ret_error);
}

enum nss_status _nss_mosix_getgrgid_r(gid_t id, struct group *ret, char *buffer, size_t size,
				      int *ret_error)
{
	return get_group(NSCD_GROUP_BY_ID, id_text(id).s, ret, buffer, size, ret_error);
}

/* Appends the user's groups but @primary to *@groups, which has *@count of them in *@size. */
enum nss_status _nss_mosix_initgroups_dyn(const char *user, gid_t primary, long *count, long *size,
					  gid_t **groups, long limit, int *ret_error)
{
	_cleanup_fd_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	uint32_t found = 0;
	const enum nss_status status = ask(fd, NSCD_MEMBERSHIPS, user, &found, 1, ret_error);
	gid_t *more = reallocarray(*groups, (size_t)(*size + found), sizeof(*more));
	const gid_t *read;

	if (!more)
		return NSS_STATUS_UNAVAIL;
	*groups = more;
	*size += found;
	read = more + *count;
	if (fd_read_full(fd, more + *count, found * sizeof(*more)) < 0)
		return NSS_STATUS_UNAVAIL;
	for (uint32_t i = 0; i < found && (limit <= 0 || *count < limit); i++)
		if (read[i] != primary)
			more[(*count)++] = read[i];
	return status;
}
/* NOLINTEND(bugprone-reserved-identifier) */
