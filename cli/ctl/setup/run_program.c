/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the programs that mosixctl init, join and leave need (systemctl, mount, ssh) and captures
 * their output.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

#define OUTPUT_MAX (4u << 20)

void run_done(struct program_result *r)
{
	/* The output may contain the cluster key. */
	if (r->output)
		explicit_bzero(r->output, strlen(r->output));
	free(r->output);
	r->output = NULL;
}

/*
 * Returns up to OUTPUT_MAX bytes of output. Reads on to the end, so that the program does not
 * block.
 */
static char *read_all(int fd)
{
	char chunk[4096], *text = NULL;
	size_t len = 0, total = 0;
	FILE *f = open_memstream(&text, &len);
	ssize_t n;

	if (!f)
		return NULL;
	while ((n = read(fd, chunk, sizeof(chunk))) > 0 || (n < 0 && errno == EINTR)) {
		total += n > 0 ? (size_t)n : 0;
		if (n > 0 && total <= OUTPUT_MAX)
			fwrite(chunk, 1, (size_t)n, f);
	}
	explicit_bzero(chunk, sizeof(chunk));
	if (fclose(f) == 0)
		return text;
	free(text);
	return NULL;
}

int run_program(const char *const argv[], bool errors, struct program_result *ret)
{
	_cleanup_fd_ int in = -1, out = -1, null = -1;
	int fds[2], status;
	pid_t pid;

	*ret = (struct program_result){.status = CHILD_FAILED};
	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	in = fds[0];
	out = fds[1];
	null = open("/dev/null", O_RDONLY | O_CLOEXEC);
	pid = null < 0 ? -errno : child_spawn(argv, null, out, errors ? out : -1);
	if (pid == -ENOENT || pid == -EACCES)
		return 0;
	if (pid < 0)
		return pid;
	out = fd_close(out);
	ret->output = read_all(in);
	status = child_wait(pid);
	if (status < 0)
		return status;
	ret->status = child_exit_code(status);
	return ret->output ? 0 : -ENOMEM;
}

bool run_succeeds(const char *const argv[])
{
	_cleanup_(run_done) struct program_result r;

	return run_program(argv, true, &r) == 0 && r.status == 0;
}
