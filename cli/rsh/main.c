/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-rsh runs a shell command on a node, as rsh would; see mosix-rsh(1). */
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/rsh/call.h"
#include "cli/rsh/job_nodes.h"
#include "cli/rsh/wire.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/safe_text.h"
#include "common/system/child.h"
#include "common/version.h"

#define USAGE "usage: mosix-rsh [-n] NODE COMMAND...\n"
/* Those options of ssh that change nothing here, and -n. */
#define OPTIONS "+46aACkKnqTvxXYc:F:i:o:p:"

/* Joins the words with blanks, as ssh does. */
static char *join(char **words)
{
	struct packer p = {0};

	for (; *words; words++) {
		pack_raw(&p, *words, strlen(*words));
		pack_u8(&p, words[1] ? ' ' : '\0');
	}
	if (p.failed)
		free(steal_ptr(p.data));
	return (char *)p.data;
}

/* Ends this process as the command has ended. */
static int mimic(int status)
{
	sigset_t set;

	if (WIFSIGNALED(status)) {
		(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
		(void)signal(WTERMSIG(status), SIG_DFL);
		sigemptyset(&set);
		sigaddset(&set, WTERMSIG(status));
		(void)sigprocmask(SIG_UNBLOCK, &set, NULL);
		(void)raise(WTERMSIG(status));
	}
	return child_exit_code(status);
}

/* Returns a wait status, or a negative errno with @e set. */
static int run(const char *host, const char *command, struct err *e)
{
	const char *nodes = getenv("MOSIX_RSH_NODES");
	struct in_addr address;
	int r;

	if (!nodes) {
		execl(MOSIX_BINDIR "/mosix-run", "mosix-run", "--resident", "--close-fds",
		      "--wait-all", "--name", "rsh", "--node", host, "/bin/sh", "-c", "--", command,
		      NULL);
		return err_sys(e, -errno, "cannot run " MOSIX_BINDIR "/mosix-run");
	}
	r = job_nodes_find(nodes, host, &address, e);
	if (r < 0)
		return r;
	if (r == 0) {
		execl("/bin/sh", "/bin/sh", "-c", "--", command, NULL);
		return err_sys(e, -errno, "cannot run /bin/sh");
	}
	/* The socket must not take the place of a closed stream. */
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)!open("/dev/null", O_RDONLY);
	r = call_part(address, command, e);
	return r < 0 ? err_wrap(e, r, "%.64s", host) : r;
}

int main(int argc, char **argv)
{
	_cleanup_free_ char *command = NULL;
	const char *shell = getenv("SHELL");
	struct err e = {.text = "out of memory"};
	int r;

	if (argc > 1 && !strcmp(argv[1], "--help"))
		return puts(USAGE
			    "Runs the shell COMMAND on NODE, with the files of this node. See "
			    "mosix-rsh(1).") < 0;
	if (argc > 1 && !strcmp(argv[1], "--version"))
		return puts("mosix-rsh " MOSIX_VERSION) < 0;
	while ((r = getopt(argc, argv, OPTIONS)) != -1 && r != '?') {
		if (r != 'n')
			continue;
		fd_close(STDIN_FILENO);
		(void)!open("/dev/null", O_RDONLY);
	}
	if (r == '?' || argc - optind < 2 || !*argv[optind]) {
		fputs(USAGE, stderr);
		return RSH_EXIT_FAILED;
	}
	/* Open MPI asks for $SHELL to learn which syntax we take. */
	if (shell && fnmatch("*csh", shell, 0) == 0)
		(void)setenv("SHELL", "/bin/sh", true);
	command = join(argv + optind + 1);
	r = command ? run(argv[optind], command, &e) : -ENOMEM;
	if (r >= 0)
		return mimic(r);
	fprintf(stderr, "mosix-rsh: %s\n", text_make_safe(e.text));
	return RSH_EXIT_FAILED;
}
