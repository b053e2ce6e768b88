/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request travels to the child with a file that holds the further names; see preview.h. */
#include "ckpt/checkpoint/preview.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/confine.h"
#include "common/system/child.h"
#include "common/system/proc_files.h"

#define FURTHER_MAX (256u << 20)

static int child = -1;
static const char *home_tree;

struct pipe_key {
	dev_t dev;
	ino_t inode;
};

static int is_that_pipe(void *key, const struct proc_file *file)
{
	const struct pipe_key *k = key;

	return file->is_pipe && file->dev == k->dev && file->ino == k->inode;
}

static bool ask_tracker(struct witness_request *m, int file, uid_t caller)
{
	_cleanup_free_ char *names = NULL;
	_cleanup_fd_ int tree =
		home_tree ? open(home_tree, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	struct packer further = {0};

	if ((m->kind != WITNESS_PREVIEW && m->kind != WITNESS_CHECK) ||
	    (caller && m->uid != caller) || (home_tree && tree < 0) ||
	    fd_read_all(file, FURTHER_MAX, &names, &further.len) < 0)
		return false;
	further.data = (uint8_t *)names;
	return witness_ask(tree, m, &further) == 0;
}

/* The size tells the questions apart. One byte answers that about a pipe, or says "no tracker". */
static bool answer_question(int sk, uid_t caller)
{
	union {
		struct witness_request tracker;
		struct pipe_key pipe;
	} q;
	_cleanup_fd_ int file = -1;
	const ssize_t len = unix_receive_fd(sk, &q, sizeof(q), &file, 0);
	char is_open;

	if (len == sizeof(q.tracker) && ask_tracker(&q.tracker, file, caller))
		return send(sk, &q.tracker, sizeof(q.tracker), MSG_NOSIGNAL) > 0;
	is_open = (char)(len == sizeof(q.pipe) && proc_files_of_others(is_that_pipe, &q.pipe) > 0);
	return len > 0 && send(sk, &is_open, 1, MSG_NOSIGNAL) > 0;
}

[[noreturn]] static void serve(int sk, uid_t caller)
{
	const uint64_t to_read_proc = CAP_BIT(CAP_SYS_PTRACE) | CAP_BIT(CAP_DAC_READ_SEARCH);

	/* This is mosix-store's stream, whose end the worker must see. */
	close(STDOUT_FILENO);
	if (confine_capabilities(to_read_proc) == 0 && call_filter_install(CALLS_OF_AGENT) == 0)
		while (answer_question(sk, caller))
			;
	_exit(EXIT_SUCCESS);
}

int preview_prepare(uid_t caller, const char *tree)
{
	struct child_setup setup = {.name = "mosix-preview", .close_fds = true};
	int sk[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	home_tree = tree;
	setup.keep[0] = sk[1];
	pid = child_fork(&setup, NULL);
	if (pid == 0)
		serve(sk[1], caller);
	close(sk[1]);
	child = sk[0];
	return pid < 0 ? pid : 0;
}

bool preview_is_pipe_open(dev_t dev, ino_t inode)
{
	const struct pipe_key key = {dev, inode};
	char is_open = false;

	if (send(child, &key, sizeof(key), MSG_NOSIGNAL) > 0)
		(void)recv(child, &is_open, 1, 0);
	return is_open;
}

static bool is_followed(const Mosix__CheckpointHead *head)
{
	return head->spec->first_start_usec && !head->spec->parent &&
	       head->id.len == CHECKPOINT_ID_SIZE;
}

/* Returns true if @m has the tracker's reply. */
static bool ask_child(const Mosix__CheckpointHead *head, struct witness_request *m,
		      const struct packer *further)
{
	_cleanup_fd_ int file =
		further->failed ? -ENOMEM : memfd_from("further", further->data, further->len);

	m->first_start_usec = head->spec->first_start_usec;
	m->uid = head->spec->uid;
	m->gid = head->spec->gid;
	memcpy(m->checkpoint, head->id.data, sizeof(m->checkpoint));
	return file >= 0 && unix_send_fd(child, m, sizeof(*m), file, 0) >= 0 &&
	       recv(child, m, sizeof(*m), 0) == sizeof(*m);
}

bool preview_is_sole_author(const Mosix__CheckpointHead *head,
			    const Mosix__CheckpointRequest *restore, const struct packer *files)
{
	struct witness_request m = {
		.kind = WITNESS_CHECK,
		.job = restore ? restore->spec->job : 0,
		.flags = restore && restore->died_with_home ? WITNESS_DIED_WITH_HOME : 0};

	return is_followed(head) && ask_child(head, &m, files) && !m.error;
}

void preview_ask(const Mosix__CheckpointHead *head, struct witness_request *m,
		 const struct packer *further, void (*say)(const char *text, bool is_obstacle))
{
	struct unpacker lines;
	const char *line;

	m->kind = WITNESS_PREVIEW;
	if (!is_followed(head))
		return;
	if (!ask_child(head, m, further) || (m->error && !m->len)) {
		say(WITNESS_IS_SILENT, true);
		return;
	}
	for (lines = witness_data(m); (line = witness_next_line(&lines));)
		say(line, m->error && !lines.len);
}
