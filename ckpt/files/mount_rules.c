/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists, stores and loads mount rules; see mount_rules.h. */
#include "ckpt/files/mount_rules.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

#define RULES_FILE CONF_RUN "/mount-rules.%u"
#define CHANGES_PIPE CONF_RUN "/mount-rules"
#define RULES_MAX_BYTES (1u << 20) /* as in proto/messages.c */
#define RULE_BYTES 16              /* at most, without the path */

Mosix__MountRules *mount_rules_of(const struct mount_table *home)
{
	const Mosix__MountRules none = MOSIX__MOUNT_RULES__INIT;
	_cleanup_(msg_freep) void *copy = msg_copy(&none.base);
	Mosix__MountRules *rules = copy;
	const char *top = NULL;
	size_t bytes = 0;

	for (size_t i = 0; rules && i < home->count; i++) {
		const struct mountinfo *m = &home->lines[i];
		const bool is_below = top && path_is_within(m->point, top);
		Mosix__MountRule rule = MOSIX__MOUNT_RULE__INIT;

		rule.point = (char *)m->point;
		rule.has_no_exec = rule.no_exec = strstr(m->mount_options, "noexec") != NULL;
		rule.has_no_symlinks = rule.no_symlinks =
			strstr(m->mount_options, "nosymfollow") != NULL;
		rule.has_automounter = rule.automounter = !strcmp(m->type, MOUNT_TYPE_AUTOFS);
		if (!(is_below || rule.no_exec || rule.no_symlinks || rule.automounter) ||
		    !mount_point_is_valid(m->point) || !mount_type_has_user_files(m->type) ||
		    !strcmp(m->type, MOUNT_TYPE_MFS) || mount_table_holder(home, m->point) != m)
			continue;
		bytes += strlen(m->point) + RULE_BYTES;
		if (bytes > RULES_MAX_BYTES || !MSG_APPEND(rules, list, &rule))
			break;
		top = is_below ? top : m->point;
	}
	return rules && rules->n_list ? steal_ptr(copy) : NULL;
}

Mosix__MountRules *mount_rules_load(uint32_t home)
{
	_cleanup_free_ char *bytes = NULL;
	char path[64];
	size_t len;

	snprintf(path, sizeof(path), RULES_FILE, home);
	if (file_read_at(AT_FDCWD, path, RULES_MAX_BYTES, &bytes, &len) < 0)
		return NULL;
	return msg_unpack(&mosix__mount_rules__descriptor, (const uint8_t *)bytes, len);
}

int mount_rules_open_changes(void)
{
	int fd;

	(void)mkfifo(CHANGES_PIPE, 0600);
	fd = open(CHANGES_PIPE, O_RDWR | O_NONBLOCK | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

/* The guests do not read the pipe, so one byte wakes them all. */
static int announce_change(void)
{
	_cleanup_fd_ int fd = mount_rules_open_changes();
	char byte = 0;

	if (fd < 0)
		return fd;
	if (read(fd, &byte, 1) < 0 && errno != EAGAIN)
		return -errno;
	return fd_write_full(fd, &byte, 1);
}

int mount_rules_store(uint32_t home, const Mosix__MountRules *rules)
{
	_cleanup_free_ uint8_t *bytes = NULL;
	char path[64];
	size_t len;
	int r;

	snprintf(path, sizeof(path), RULES_FILE, home);
	if (!rules || !rules->n_list)
		return unlink(path) < 0 ? 0 : announce_change();
	r = msg_pack(&rules->base, &bytes, &len);
	if (r >= 0)
		r = file_replace_at(AT_FDCWD, path, bytes, len, 0600);
	return r < 0 ? r : announce_change();
}
