/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-rsh runs a shell command on a node, as rsh would; see mosix-rsh(1). */
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/closed_streams.h"
#include "cli/rsh/call.h"
#include "cli/rsh/job_nodes.h"
#include "cli/rsh/wire.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/safe_text.h"
#include "common/system/child.h"
#include "common/version.h"

#define USAGE "usage: mosix-rsh [-n] NODE COMMAND...\n"
/* Those options of ssh that change nothing here, and -n. With -E, srun does without the shell. */
#define OPTIONS "+46aACEkKnqTvxXYc:F:i:o:p:"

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
static int run(const char *host, char **argv, bool has_shell, struct err *e)
{
	const char *nodes = getenv("MOSIX_RSH_NODES");
	struct in_addr address;
	int r;

	if (!nodes) {
		execl(MOSIX_BINDIR "/mosix-run", "mosix-run", "--resident", "--close-fds",
		      "--wait-all", "--name", "rsh", "--node", host, argv[0], argv[1], argv[2],
		      argv[3], NULL);
		return err_sys(e, -errno, "cannot run " MOSIX_BINDIR "/mosix-run");
	}
	r = job_nodes_find(nodes, host, &address, e);
	if (r < 0)
		return r;
	if (r == 0) {
		execv(argv[0], argv);
		return err_sys(e, -errno, "cannot run %s", argv[0]);
	}
	closed_streams_fill(O_RDONLY, O_RDONLY);
	r = call_part(address, argv, !has_shell, e);
	return r < 0 ? err_wrap(e, r, "%.64s", host) : r;
}

int main(int argc, char **argv)
{
	_cleanup_free_ char *command = NULL;
	char *words[5] = {(char *)"/bin/sh", (char *)"-c", (char *)"--"};
	const char *shell = getenv("SHELL");
	struct err e = {.text = "out of memory"};
	bool has_shell = true;
	int r;

	if (argc > 1 && !strcmp(argv[1], "--help"))
		return puts(USAGE
			    "Runs the shell COMMAND on NODE, with the files of this node. See "
			    "mosix-rsh(1).") < 0;
	if (argc > 1 && !strcmp(argv[1], "--version"))
		return puts("mosix-rsh " MOSIX_VERSION) < 0;
	while ((r = getopt(argc, argv, OPTIONS)) != -1 && r != '?') {
		has_shell &= r != 'E';
		if (r != 'n')
			continue;
		fd_close(STDIN_FILENO);
		(void)!open("/dev/null", O_RDONLY);
	}
	if (r == '?' || argc - optind < 2 || !*argv[optind] ||
	    (!has_shell && !getenv("MOSIX_RSH_NODES"))) {
		fputs(USAGE, stderr);
		return RSH_EXIT_FAILED;
	}
	/* Open MPI asks for $SHELL to learn which syntax we take. */
	if (has_shell && shell && fnmatch("*csh", shell, 0) == 0)
		(void)setenv("SHELL", "/bin/sh", true);
	command = join(argv + optind + 1);
	words[3] = command;
	r = command ? run(argv[optind], has_shell ? words : argv + optind + 1, has_shell, &e)
		    : -ENOMEM;
	if (r >= 0)
		return mimic(r);
	fprintf(stderr, "mosix-rsh: %s\n", text_make_safe(e.text));
	return RSH_EXIT_FAILED;
}
