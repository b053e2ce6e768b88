/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request travels to the child with a file that holds the further names; see preview.h. */
#include "ckpt/verify/preview.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/confine.h"
#include "common/system/child.h"

#define FURTHER_MAX (256u << 20)

static int child = -1;

static bool ask_tracker(int sk, uid_t caller)
{
	_cleanup_free_ char *names = NULL;
	_cleanup_fd_ int file = -1;
	struct packer further = {0};
	struct witness_request m;

	if (confine_capabilities(0) < 0 || call_filter_install(CALLS_OF_AGENT) < 0 ||
	    unix_receive_fd(sk, &m, sizeof(m), &file, 0) != sizeof(m) ||
	    fd_read_all(file, FURTHER_MAX, &names, &further.len) < 0 || m.kind != WITNESS_PREVIEW ||
	    (caller && m.uid != caller))
		return false;
	further.data = (uint8_t *)names;
	return witness_ask(-1, &m, &further) == 0 && send(sk, &m, sizeof(m), MSG_NOSIGNAL) > 0;
}

int preview_prepare(uid_t caller)
{
	struct child_setup setup = {.name = "mosix-preview", .close_fds = true};
	int sk[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	setup.keep[0] = sk[1];
	pid = child_fork(&setup, NULL);
	if (pid == 0)
		_exit(!ask_tracker(sk[1], caller));
	close(sk[1]);
	child = sk[0];
	return pid < 0 ? pid : 0;
}

void preview_ask(const Mosix__CheckpointHead *head, struct witness_request *m,
		 const struct packer *further, void (*say)(const char *text))
{
	_cleanup_fd_ int file = -1;
	struct unpacker lines;
	const char *line;

	m->kind = WITNESS_PREVIEW;
	m->first_start_usec = head->spec->first_start_usec;
	m->uid = head->spec->uid;
	m->gid = head->spec->gid;
	if (!m->first_start_usec || head->spec->parent || head->id.len != sizeof(m->checkpoint))
		return;
	memcpy(m->checkpoint, head->id.data, sizeof(m->checkpoint));
	file = further->failed ? -ENOMEM : memfd_from("further", further->data, further->len);
	if (file < 0 || unix_send_fd(child, m, sizeof(*m), file, 0) < 0 ||
	    recv(child, m, sizeof(*m), 0) != sizeof(*m)) {
		say("mosix-mfsd does not answer, so nothing would be cut from the job's files; see "
		    "mosixctl check");
		return;
	}
	for (lines = witness_data(m); (line = witness_next_line(&lines));)
		say(line);
}
