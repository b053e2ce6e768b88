/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists a user's unix sockets that have a name in a file system; see bound_names.h. */
#include "ckpt/state/bound_names.h"

#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/hash.h"
#include "common/system/sock_diag.h"

struct listing {
	uid_t uid;
	uint64_t *keys;
	size_t count;
};

/* sock_diag reports only 32 bits of an inode number. */
uint64_t bound_names_key(const char *path, uint64_t inode)
{
	const char *last = basename(path);

	return inode << 32 | (uint32_t)hash_more(HASH_START, last, strlen(last));
}

static int add_socket(void *arg, const struct sock_diag_report *report)
{
	const struct unix_diag_msg *m = report->head;
	const struct unix_diag_vfs *file =
		sock_diag_attribute(report, UNIX_DIAG_VFS, sizeof(*file), NULL);
	const uint32_t *uid = sock_diag_attribute(report, UNIX_DIAG_UID, sizeof(*uid), NULL);
	size_t len = 0;
	const char *name = sock_diag_attribute(report, UNIX_DIAG_NAME, 1, &len);
	char path[sizeof(struct sockaddr_un)];
	struct listing *l = arg;

	if (!file || !name || !uid || *uid != l->uid || l->count == BOUND_NAMES_MAX ||
	    (m->udiag_type != SOCK_DGRAM && m->udiag_state == TCP_ESTABLISHED))
		return 0;
	snprintf(path, sizeof(path), "%.*s", (int)len, name);
	l->keys[l->count++] = bound_names_key(path, file->udiag_vfs_ino);
	return 0;
}

size_t bound_names_list(uid_t uid, uint64_t ret[BOUND_NAMES_MAX])
{
	const struct unix_diag_req q = {
		.sdiag_family = AF_UNIX,
		.udiag_states = ~0u,
		.udiag_show = UDIAG_SHOW_NAME | UDIAG_SHOW_VFS | UDIAG_SHOW_UID,
	};
	struct listing l = {uid, ret, 0};
	const struct sock_diag_reader reader = {sizeof(struct unix_diag_msg), add_socket, &l};
	_cleanup_fd_ int diag = sock_diag_open(0);

	memset(ret, 0, BOUND_NAMES_MAX * sizeof(*ret));
	if (diag < 0 ||
	    sock_diag_ask(diag, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &q, sizeof(q), &reader) < 0)
		return BOUND_NAMES_MAX;
	return l.count;
}
