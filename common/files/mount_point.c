/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Validates mount points and compares paths; see mount_point.h. */
#include "common/files/mount_point.h"

#include <string.h>
#include <linux/limits.h>

#include "common/array.h"
#include "common/word_list.h"

static const char *const node_trees[] = {"/proc", "/sys", "/dev", "/run"};

bool mount_type_has_user_files(const char *type)
{
	static const char *const of_kernel[] = {
		"binfmt_misc", "bpf",        "cgroup",     "cgroup2",  "configfs",
		"debugfs",     "devpts",     "devtmpfs",   "efivarfs", "fusectl",
		"hugetlbfs",   "mqueue",     "nfsd",       "nsfs",     "proc",
		"pstore",      "rpc_pipefs", "securityfs", "resctrl",  "selinuxfs",
		"smackfs",     "sockfs",     "sysfs",      "tracefs",  NULL,
	};

	return !word_list_has(of_kernel, type);
}

bool path_is_within(const char *path, const char *tree)
{
	const size_t n = tree[1] ? strlen(tree) : 0;

	return !strncmp(path, tree, n) && (path[n] == '\0' || path[n] == '/');
}

static bool is_normalised_path(const char *path)
{
	size_t len = strlen(path);

	if (path[0] != '/' || len < 2 || len >= PATH_MAX / 2 || path[len - 1] == '/')
		return false;
	for (const char *p = path; p; p = strchr(p + 1, '/'))
		if (p[1] == '/' || path_is_within(p, "/.") || path_is_within(p, "/.."))
			return false;
	return true;
}

void mount_point_unescape(char *s)
{
	char *to = s;

	for (; *s; s++, to++) {
		if (s[0] == '\\' && s[1] >= '0' && s[1] <= '3' && s[2] && s[3]) {
			*to = (char)((s[1] - '0') << 6 | (s[2] - '0') << 3 | (s[3] - '0'));
			s += 3;
		} else {
			*to = *s;
		}
	}
	*to = '\0';
}

bool path_is_of_node(const char *path)
{
	for (size_t i = 0; i < ARRAY_SIZE(node_trees); i++)
		if (path_is_within(path, node_trees[i]))
			return true;
	return false;
}

bool mount_type_is_nfs(const char *type)
{
	return strcmp(type, "nfs") == 0 || strcmp(type, "nfs4") == 0;
}

bool mount_point_is_valid(const char *point)
{
	return !path_is_of_node(point) && is_normalised_path(point);
}

bool mount_point_is_for_server(const char *point)
{
	static const char *const own[] = {"gpu",   "lock",       "NetworkManager", "nscd",
					  "samba", "resolvconf", "scratch",        "systemd",
					  "user",  nullptr};
	const char *name = basename(point);

	return is_normalised_path(point) && path_is_within(point, "/run") &&
	       name == point + strlen("/run/") && !word_list_has(own, name) &&
	       strncmp(name, "mosix", strlen("mosix")) != 0;
}
