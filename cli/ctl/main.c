/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl: the table of subcommands and the command line. */
#include "cli/ctl/ctl.h"
#include "cli/version.h"
#include <locale.h>
#include <string.h>
#include <unistd.h>

#define GROUP(title) {.text = (title)}

const struct subcommand ctl_subcommands[] = {
	GROUP("See what goes on"),
	{"status", ctl_status, "j", "", "this node: daemon, load, jobs",
	 "Shows this node: its daemon, load and memory, and how many jobs there are.", NULL},
	{"nodes", ctl_nodes, "jwA", "[SECONDS]", "the nodes of the cluster",
	 "Lists the nodes of the cluster; an asterisk marks this one. A load of 1.00 is one\n"
	 "process that always runs, on each CPU of a standard machine.\n"
	 "SECONDS is the time between two pictures with --watch.",
	 "mosixctl nodes\nmosixctl nodes --watch 5"},
	{"ps", ctl_ps, "jaeclos", "", "jobs and where they run",
	 "Lists your jobs: those that were started on this node and those that run on it; with\n"
	 "--cluster those of all nodes. With --ended: how detached jobs have ended, for a week.",
	 "mosixctl ps -l\nmosixctl ps -o job,node,pcpu,command -s -pcpu\nmosixctl ps --ended"},
	{"top", ctl_top, "abdnosA", "", "jobs, again and again",
	 "Shows the jobs on the whole screen, those that use most CPU first, until q.\n"
	 "Keys: P CPU, M memory, T time, D demand, N node, J number to sort by; arrows.",
	 "mosixctl top\nmosixctl top -b -n 1"},
	{"mon", ctl_mon, "dA", "", "every node as a bar; jobs to move",
	 "Shows every node as a bar on the whole screen, and with Tab the jobs, which can be\n"
	 "moved, locked, frozen and killed there. h lists the keys, q ends it.",
	 NULL},
	{"explain", ctl_explain, "j", "PID|JOB", "say why a job is where it is",
	 "Says whether the job could be moved now, and if not, what it holds that keeps it;\n"
	 "and what balancing would do with it, with the numbers. The exit status is 1 if the\n"
	 "job could not be moved.",
	 "mosixctl explain 1.17"},
	{"mfs", ctl_mfs, "j", "", "the cluster file system on this node",
	 "Shows where the files of other nodes are mounted, whose files this node uses, who uses\n"
	 "its own, what is delegated, and how many operations have needed no other node.",
	 NULL},
	{"metrics", ctl_metrics, "", "", "this node's numbers, for Prometheus",
	 "Prints this node's numbers for monitoring. With [metrics] listen in mosixd.conf(5)\n"
	 "Prometheus can fetch them.",
	 NULL},

	GROUP("Control jobs"),
	{"migrate", ctl_migrate, "jq56", "PID|JOB NODE|home", "move a job",
	 "Moves the job to that node and prints how long it stood still. If the move fails,\n"
	 "the job goes on where it was, and the reason is printed.",
	 "mosixctl migrate 1.17 n2\nmosixctl migrate $! home"},
	{"checkpoint", ctl_checkpoint, "jq", "PID|JOB FILE", "save a running job to a file",
	 "Saves the job to FILE on its home node; the job goes on. 'mosix-run --restore FILE'\n"
	 "starts a new job from that point. The job's own files are not saved.",
	 "mosixctl checkpoint 1.17 run.ckpt"},
	{"kill", ctl_kill, "", "[-SIGNAL] PID|JOB", "send a signal to a job",
	 "Sends the signal, a name or a number, to the first process of the job; TERM if none\n"
	 "is given. KILL ends all processes of the job.",
	 "mosixctl kill 1.17\nmosixctl kill -USR1 1.17"},
	{"wait", ctl_wait, "jq", "PID|JOB...", "wait until jobs have ended",
	 "Waits until the jobs have ended, and ends with the exit status of the last one: 128 and\n"
	 "the signal's number if a signal has ended it, 125 if it was lost, 127 if there is no\n"
	 "such job, 3 if mosixd does not run.",
	 "id=$(mosix-run -d ./batch) && mosixctl wait $id"},
	{"lock", ctl_lock, "j", "PID|JOB...", "keep jobs where they are",
	 "Keeps jobs where they are, until 'unlock'. 'migrate' does not move them either.", NULL},
	{"unlock", ctl_unlock, "j", "PID|JOB...", "let them move again",
	 "Lets locked jobs move again.", NULL},
	{"freeze", ctl_freeze, "j", "PID|JOB...", "stop jobs, out of everybody's way",
	 "Stops all processes of jobs, until 'continue'. They keep their memory and use no CPU.",
	 NULL},
	{"continue", ctl_continue, "j", "PID|JOB...", "let them go on", "Lets frozen jobs go on.",
	 NULL},
	{"bring", ctl_bring, "jqaW", "[NODE]", "bring your jobs home",
	 "Moves your jobs back to the node where you started them: NODE, or this one.", NULL},

	GROUP("Control nodes (root)"),
	{"drain", ctl_drain, "jqW", "[NODE]", "move everything off a node",
	 "Moves all jobs off the node and lets none come, until 'undrain': for maintenance.\n"
	 "Waits until all have left, and names those that cannot, and those that would end if the\n"
	 "node were switched off. The exit status is 1 if there are any.",
	 "mosixctl drain n3 && ssh n3 reboot\nmosixctl undrain n3"},
	{"undrain", ctl_undrain, "jq", "[NODE]", "use it again",
	 "Lets jobs come to the node again.", NULL},
	{"expel", ctl_expel, "jqW", "[NODE]", "send guests away",
	 "Sends the jobs of other nodes away from the node, and waits until they have left.", NULL},
	{"block", ctl_block, "jq", "[NODE]", "let no guests come",
	 "Lets no more jobs of other nodes come to the node. Those that are there may stay.", NULL},
	{"unblock", ctl_unblock, "jq", "[NODE]", "let them come again",
	 "Lets jobs of other nodes come again.", NULL},
	{"stay", ctl_stay, "jq", "[NODE]", "its jobs do not leave by themselves",
	 "Keeps the jobs that are started on the node from leaving it by themselves. 'migrate'\n"
	 "still moves them.",
	 NULL},
	{"unstay", ctl_unstay, "jq", "[NODE]", "they may again",
	 "Lets the jobs that are started on the node leave it by themselves again.", NULL},
	{"speed", ctl_speed, "jq", "[NODE] VALUE", "set a node's speed; 10000 is standard",
	 "Sets how fast the CPUs of the node are; 10000 is the standard CPU, and 0 means the\n"
	 "speed that was measured.",
	 "mosixctl speed n3 12000"},
	{"balance", ctl_balance, "jq", "on|off [NODE]", "moves for the sake of load",
	 "Says whether jobs leave the node for the sake of load. Switched off, they still leave\n"
	 "when memory runs out.",
	 NULL},

	GROUP("Set up"),
	{"init", ctl_init, "jq1", "", "make this machine the first node",
	 "Makes this machine the first node of a new cluster: makes the key, enables and starts\n"
	 "mosixd and mounts /mfs. It keeps existing files, so that you can repeat the command.",
	 "mosixctl init\nmosixctl init --address 10.0.0.1"},
	{"join", ctl_join, "jq14", "[USER@]HOST", "make this machine a node, too",
	 "Makes this machine a node of the cluster that HOST is in. The key comes over ssh, as\n"
	 "root or as a user who may use sudo there without a password. With --token it reads a\n"
	 "token of 'mosixctl invite' from standard input instead.",
	 "mosixctl join n1\nmosixctl join admin@192.168.1.10"},
	{"invite", ctl_invite, "jq2", "[NAME [ADDRESS]]", "let another machine join",
	 "Prints a token with which one machine can join this cluster within an hour, without\n"
	 "ssh. With --quiet it prints the token alone. NAME and ADDRESS are the machine's.",
	 "mosixctl invite"},
	{"leave", ctl_leave, "jq3", "[NODE]", "take a node out of its cluster",
	 "Takes this machine out of its cluster for good: the jobs of other nodes move away,\n"
	 "/mfs is unmounted, mosixd ends and does not start again, and the key is removed.\n"
	 "Refuses while there are jobs that were started here. With NODE the others forget a\n"
	 "node that is gone and cannot say so itself.",
	 "mosixctl leave\nmosixctl leave n3"},
	{"check", ctl_check, "jq", "", "look for problems of the whole cluster",
	 "Asks all nodes and says what is wrong, and what to do about it: ports in both\n"
	 "directions, keys, clocks, numbers of users, host names, CPUs (which nodes can exchange\n"
	 "jobs), criu, settings. The exit status is 1 if there is a problem; hints do not count.",
	 NULL},
	{"keygen", ctl_keygen, "f", "", "make the cluster's key",
	 "Makes a new cluster key in /etc/mosix/cluster.key. A file that is there is kept.", NULL},
	{"config", ctl_config, "j", "check [FILE]", "check configuration, node map and key",
	 "Checks /etc/mosix/mosixd.conf or FILE, and the map and the key that it names. Errors\n"
	 "come with file and line.",
	 "mosixctl config check"},
	{"help", ctl_help, "", "[COMMAND]", "explain a command",
	 "Explains one command, or lists all.", "mosixctl help migrate"},
	{0},
};

static bool is_help(const char *arg)
{
	return !strcmp(arg, "--help") || !strcmp(arg, "-?");
}

static bool asks_for_help(int argc, char **argv)
{
	for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++)
		if (is_help(argv[i]))
			return true;
	return false;
}

static int run(int argc, char **argv)
{
	const struct subcommand *sub = ctl_find_subcommand(argv[0]);
	struct ctl ctl = {.argv = argv};
	int status;

	ctl_errors_for(sub, ctl_asks_for_json(sub, argc - 1, argv + 1));
	if (!sub)
		return ctl_no_command(argv[0]);
	if (asks_for_help(argc - 1, argv + 1)) {
		ctl_print_help(stdout, sub);
		return CTL_OK;
	}
	/* Arguments are moved to the front of the same array: there is always room. */
	status = ctl_take_options(&ctl, sub, argc - 1, argv + 1);
	if (!status)
		status = sub->run(&ctl);
	chan_free(ctl.chan);
	return status;
}

static int run_any(int argc, char **argv)
{
	if (argc < 2) {
		ctl_print_help(stderr, NULL);
		return CTL_USAGE;
	}
	if (!strcmp(argv[1], "--version") || !strcmp(argv[1], "-V")) {
		printf("mosixctl %s\n", MOSIX_VERSION);
		return CTL_OK;
	}
	if (is_help(argv[1]) || !strcmp(argv[1], "-h")) {
		ctl_print_help(stdout, NULL);
		return CTL_OK;
	}
	return run(argc - 1, argv + 1);
}

int main(int argc, char **argv)
{
	int status;

	setlocale(LC_CTYPE, "");
	status = run_any(argc, argv);
	if (fflush(stdout) || ferror(stdout)) {
		perror("mosixctl: standard output");
		return CTL_FAILED;
	}
	return status;
}
