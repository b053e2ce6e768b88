/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the programs that mosixctl init, join and leave need (systemctl, mount, ssh) and captures
 * their output.
 */
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define OUTPUT_MAX (4u << 20)

extern char **environ;

void run_done(struct program_result *r)
{
	/* The output may contain the cluster key. */
	if (r->output)
		explicit_bzero(r->output, strlen(r->output));
	free(r->output);
	r->output = NULL;
}

static int spawn_program(const char *const argv[], int out, bool errors, pid_t *ret)
{
	posix_spawn_file_actions_t files;
	int r;

	r = posix_spawn_file_actions_init(&files);
	if (r)
		return -r;
	r = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	if (!r)
		r = posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
	if (!r && errors)
		r = posix_spawn_file_actions_adddup2(&files, out, STDERR_FILENO);
	if (!r)
		r = posix_spawnp(ret, argv[0], &files, NULL, (char *const *)argv, environ);
	posix_spawn_file_actions_destroy(&files);
	return -r;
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
	_cleanup_fd_ int in = -1, out = -1;
	int fds[2], status, r;
	pid_t pid;

	*ret = (struct program_result){.status = 127};
	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	in = fds[0];
	out = fds[1];
	r = spawn_program(argv, out, errors, &pid);
	if (r == -ENOENT || r == -EACCES)
		return 0;
	if (r < 0)
		return r;
	out = fd_close(out);
	ret->output = read_all(in);
	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	ret->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	return ret->output ? 0 : -ENOMEM;
}

bool run_succeeds(const char *const argv[])
{
	_cleanup_(run_done) struct program_result r;

	return run_program(argv, true, &r) == 0 && r.status == 0;
}
