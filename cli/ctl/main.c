/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The entry point of mosixctl, and the table of its subcommands with their help texts. Options are
 * parsed in arguments.c.
 */
#include <locale.h>
#include <string.h>
#include <unistd.h>

#include "cli/ctl/arguments.h"
#include "cli/ctl/check/check.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/guess.h"
#include "cli/ctl/help.h"
#include "cli/ctl/screen/commands.h"
#include "cli/ctl/setup/commands.h"
#include "cli/ctl/show/commands.h"
#include "common/version.h"

#define GROUP(title) {.text = (title)}

static int ctl_help(struct ctl *ctl);

static const struct subcommand subcommands[] = {
	GROUP("Show the cluster"),
	{"status", ctl_status, "j", "", "show this node's daemon, load and jobs",
	 "Shows this node's daemon, load, memory and number of jobs.", NULL},
	{"nodes", ctl_nodes, "jlwA%", "[SECONDS]", "list the nodes of the cluster",
	 "Lists the nodes of the cluster; an asterisk marks this node. A load of 1.00\n"
	 "means one busy process on each CPU of a standard machine.\n"
	 "With --watch, SECONDS is the time between updates.",
	 "mosixctl nodes\nmosixctl nodes --watch 5"},
	{"nproc", ctl_nproc, "j", "", "print a number for make -j or xargs -P",
	 "Prints how many tasks at a time keep the cluster busy: two for each CPU of the\n"
	 "nodes that accept jobs from this node now.",
	 "mosix-run --spread make -j$(mosixctl nproc)"},
	{"ps", ctl_ps, "jaectlos>" CTL_CHOICE, "[PID|JOB...]", "list jobs and where they run",
	 "Lists your jobs that were started on this node or run on it. --cluster lists\n"
	 "your jobs on all nodes. --ended shows how detached jobs ended in the last week.\n"
	 "A job with --spread has one row, which sums its children; so has an array, and\n"
	 "a job with --nodes. --tree lists their members.",
	 "mosixctl ps -l\nmosixctl ps -o job,node,pcpu,command -s -pcpu\nmosixctl ps --ended"},
	{"top", ctl_top, "atbdnosA", "", "show a live list of jobs",
	 "Shows a live, full-screen list of jobs, sorted by CPU use. Arrow keys scroll and\n"
	 "q quits. To sort, press P (CPU), M (memory), T (time), D (demand), N (node) or\n"
	 "J (job number). t lists or hides the children of jobs with --spread.",
	 "mosixctl top\nmosixctl top -b -n 1"},
	{"mon", ctl_mon, "dA", "", "show nodes as bars and control jobs",
	 "Shows a full-screen bar chart of the nodes. Tab switches to the list of jobs,\n"
	 "where you can move, lock, freeze and kill them. h lists the keys and q quits.",
	 NULL},
	{"web", ctl_web, "jqp", "", "show the cluster in a browser",
	 "Prints a secret address on 127.0.0.1, and serves a live page there until Ctrl-C.\n"
	 "The page shows nodes, jobs and moves, and can do only what you can do with\n"
	 "mosixctl. 'ssh -L' brings it to another computer.",
	 "mosixctl web"},
	{"moves", ctl_moves, "ja#", "[JOB]", "list the latest moves and their reasons",
	 "Lists the latest moves of your jobs in the whole cluster, or those of JOB, with\n"
	 "their reasons and downtimes.",
	 "mosixctl moves\nmosixctl moves 1.17"},
	{"explain", ctl_explain, "j", "PID|JOB", "say why a job is where it is",
	 "Says whether the job can move now and, if not, what prevents it. Also shows what\n"
	 "load balancing would do with the job, and the numbers behind that decision.\n"
	 "For a waiting or parked job, says what it waits for and who is ahead of it.\n"
	 "The exit status is 1 if the job cannot move.",
	 "mosixctl explain 1.17"},
	{"logs", ctl_logs, "j!", "PID|JOB", "print the output of a detached job",
	 "Prints the file to which a detached job writes, also after the job has ended.",
	 "mosixctl logs 1.17\nmosixctl logs -f 1.17"},
	{"usage", ctl_show_usage, "jBSU+", "", "sum what ended jobs have used",
	 "Sums the number, CPU time and memory time of your ended jobs in the whole\n"
	 "cluster; root sees all users. TIME is like 2026-12-31, '2026-12-31 18:00',\n"
	 "yesterday or 7d, and counts in whole hours.",
	 "mosixctl usage --since 7d --by day\nmosixctl usage --by month,user,node"},
	{"mfs", ctl_mfs, "j", "", "show this node's use of /mfs",
	 "Shows where the cluster file system is mounted, which nodes' files this node\n"
	 "uses, which nodes use its files, the delegations, and how many operations did\n"
	 "not need another node.",
	 NULL},
	{"metrics", ctl_metrics, "7", "", "print this node's metrics for Prometheus",
	 "Prints this node's metrics. To let Prometheus fetch them, set [metrics] listen\n"
	 "in mosixd.conf(5). The last line is '# EOF'.",
	 "mosixctl metrics\nmosixctl metrics --openmetrics"},

	GROUP("Control jobs"),
	{"migrate", ctl_migrate, "jq56", "PID|JOB NODE|home", "move a job",
	 "Moves the job to NODE, or to its home node, and prints how long it was paused.\n"
	 "If the move fails, the job keeps running where it was and the reason is printed.",
	 "mosixctl migrate 1.17 n2\nmosixctl migrate $! home"},
	{"checkpoint", ctl_checkpoint, "jq809", "[PID|JOB] FILE",
	 "save a job, or examine a saved one",
	 "Saves the job to FILE on its home node; the job keeps running.\n"
	 "'mosix-run --restore FILE' starts a new job from the saved state.\n"
	 "--verify and --info take only FILE, and change nothing. The exit status of\n"
	 "--verify is 1 if something is in the way of a restore.",
	 "mosixctl checkpoint 1.17 run.ckpt\nmosixctl checkpoint --verify run.ckpt"},
	{"kill", ctl_kill, CTL_CHOICE, "[-SIGNAL] PID|JOB...", "send a signal to jobs",
	 "Sends SIGNAL, a name or a number, to the first process of the job. The default\n"
	 "is TERM. KILL ends all processes of the job. Either ends a waiting job.",
	 "mosixctl kill 1.17\nmosixctl kill -USR1 1.17\nmosixctl kill --waiting"},
	{"wait", ctl_wait, "jq" CTL_CHOICE, "PID|JOB...", "wait until jobs have ended",
	 "Waits until the jobs have ended, and exits with the status of the last one that\n"
	 "has failed, or with 0. The status is 128 plus the signal number if a signal\n"
	 "killed the job, 125 if the job was lost, 127 if there is no such job, and 3 if\n"
	 "mosixd is not running.",
	 "id=$(mosix-run -d ./batch) && mosixctl wait $id\nmosixctl wait --name night"},
	{"lock", ctl_lock, "j" CTL_CHOICE, "PID|JOB...", "keep jobs where they are",
	 "Keeps jobs where they are until 'unlock'. Even 'migrate' does not move them.", NULL},
	{"unlock", ctl_unlock, "j" CTL_CHOICE, "PID|JOB...", "let locked jobs move again",
	 "Lets locked jobs move again.", NULL},
	{"freeze", ctl_freeze, "j" CTL_CHOICE, "PID|JOB...", "pause jobs",
	 "Pauses all processes of the jobs until 'continue'. Frozen jobs keep their memory\n"
	 "and use no CPU. A waiting job is held back.",
	 NULL},
	{"park", ctl_park, "j" CTL_CHOICE, "PID|JOB...", "save jobs to disk and free their memory",
	 "Saves the jobs to disk and frees their memory. They stay parked until 'continue',\n"
	 "or until 'migrate' resumes them on a node.",
	 "mosixctl park 1.17"},
	{"continue", ctl_continue, "j" CTL_CHOICE, "PID|JOB...", "resume frozen or parked jobs",
	 "Resumes frozen jobs. A parked or waiting job goes on when a node has room.", NULL},
	{"priority", ctl_priority, "j" CTL_CHOICE, "N PID|JOB...",
	 "change the priority of queued jobs",
	 "Sets the priority of jobs that were started with --queue, from -100 to 100. Your\n"
	 "job with the highest one goes first, and may park one with a lower priority.",
	 "mosixctl priority 10 1.17\nmosixctl priority -5 --name night"},
	{"update", ctl_update, "j:m*&0^" CTL_CHOICE, "PID|JOB...", "change the limits of jobs",
	 "Changes what mosix-run or sbatch has set for waiting or running jobs. Once a job\n"
	 "of the queue has started, only root can give it more time or memory.",
	 "mosixctl update --time-limit 2d 1.17\nmosixctl update --at-once 20 1.18"},
	{"bring", ctl_bring, "jqaW", "[NODE]", "bring your jobs home",
	 "Moves the jobs that you started on the node back to it.", NULL},

	GROUP("Control nodes (root)"),
	{"drain", ctl_drain, "jqW", "[NODE]", "move all jobs off a node",
	 "Prepares the node for maintenance: moves all jobs off it and accepts no new ones\n"
	 "until 'undrain'. Waits until the jobs have left. Lists the jobs that cannot\n"
	 "leave and those that would end if the node were switched off; the exit status is\n"
	 "1 if there are any.",
	 "mosixctl drain n3 && ssh n3 reboot\nmosixctl undrain n3"},
	{"undrain", ctl_undrain, "jq", "[NODE]", "put a drained node back into use",
	 "Lets a drained node accept jobs again.", NULL},
	{"expel", ctl_expel, "jqW", "[NODE]", "send guests away",
	 "Moves the jobs of other nodes off the node, and waits until they have left.", NULL},
	{"block", ctl_block, "jq", "[NODE]", "refuse new guests",
	 "Makes the node refuse jobs of other nodes. Jobs that already run there may stay.", NULL},
	{"unblock", ctl_unblock, "jq", "[NODE]", "accept guests again",
	 "Lets the node accept jobs of other nodes again.", NULL},
	{"stay", ctl_stay, "jq", "[NODE]", "keep a node's own jobs at home",
	 "Keeps jobs that are started on the node from leaving it automatically. 'migrate'\n"
	 "still moves them.",
	 NULL},
	{"unstay", ctl_unstay, "jq", "[NODE]", "let a node's own jobs leave again",
	 "Lets jobs that are started on the node leave it automatically again.", NULL},
	{"speed", ctl_speed, "jq", "[NODE] VALUE", "set a node's speed; 10000 is standard",
	 "Sets the CPU speed of the node. 10000 is the standard CPU; 0 restores the\n"
	 "measured speed.",
	 "mosixctl speed n3 12000"},
	{"balance", ctl_balance, "jq", "on|off [NODE]", "switch load balancing on or off",
	 "Sets whether jobs leave the node to balance the load. With 'off', jobs still\n"
	 "leave when memory runs out.",
	 NULL},
	{"end-user", ctl_end_user, "jq", "USER", "kill all jobs of a user, on all nodes",
	 "Kills the user's running, waiting and parked jobs on all nodes, and waits until\n"
	 "they are over. Their --on-end commands do not run. The exit status is 1 if a\n"
	 "node did not answer.",
	 "usermod -e 1 alice && mosixctl end-user alice"},
	{"upgrade", ctl_upgrade, "jqW", "[end]", "prepare all nodes for a new release",
	 "Prepares the cluster for a release with another protocol: holds the queues,\n"
	 "refuses new jobs, parks the detached jobs, and waits for the end of the others.\n"
	 "'upgrade end' on the same node lets all go on, with or without the new release.",
	 "mosixctl upgrade\nmosixctl upgrade end"},

	GROUP("Set up"),
	{"init", ctl_init, "jq1", "", "make this machine the first node",
	 "Makes this machine the first node of a new cluster: creates the key, enables and\n"
	 "starts mosixd, and mounts /mfs. Existing files are kept, so you can safely\n"
	 "repeat the command.",
	 "mosixctl init\nmosixctl init --address 10.0.0.1"},
	{"join", ctl_join, "jq14", "[USER@]HOST", "add this machine to a cluster",
	 "Adds this machine to the cluster that HOST belongs to. Fetches the key over ssh,\n"
	 "as root or as a user who may use sudo on HOST without a password. With --token,\n"
	 "reads a token from 'mosixctl invite' on standard input instead.",
	 "mosixctl join n1\nmosixctl join admin@192.168.1.10"},
	{"invite", ctl_invite, "jq2", "[NAME [ADDRESS]]", "let another machine join",
	 "Prints a token that lets one machine join this cluster within an hour, without\n"
	 "ssh. NAME and ADDRESS are the host name and address of that machine. --quiet\n"
	 "prints only the token.",
	 "mosixctl invite"},
	{"leave", ctl_leave, "jq3", "[NODE]", "take a node out of its cluster",
	 "Takes this machine out of its cluster for good: moves the jobs of other nodes\n"
	 "away, unmounts /mfs, stops and disables mosixd, and removes the key. Refuses\n"
	 "while jobs that were started here are still running. With NODE, makes the\n"
	 "cluster forget a node that is gone and cannot run this command itself.",
	 "mosixctl leave\nmosixctl leave n3"},
	{"check", ctl_check, "jq", "", "check the whole cluster for problems",
	 "Checks all nodes and prints each problem with its remedy. Covers ports in both\n"
	 "directions, keys, clocks, user IDs, host names, CPUs (which nodes can exchange\n"
	 "jobs), criu and settings. The exit status is 1 if there is a problem; hints do\n"
	 "not count.",
	 NULL},
	{"keygen", ctl_keygen, "f", "", "create the cluster key",
	 "Creates a new cluster key in /etc/mosix/cluster.key. An existing file is kept.", NULL},
	{"config", ctl_config, "j", "check [FILE]", "check configuration, node map and key",
	 "Checks /etc/mosix/mosixd.conf or FILE, and the map and the key that it names.\n"
	 "Reports each error with its file and line.",
	 "mosixctl config check"},
	{"help", ctl_help, "", "[COMMAND]", "explain a command",
	 "Explains one command, or lists all commands.", "mosixctl help migrate"},
	{0},
};

static const struct subcommand *find_subcommand(const char *name)
{
	for (const struct subcommand *s = subcommands; s->text; s++)
		if (s->name && !strcmp(s->name, name))
			return s;
	return NULL;
}

static int unknown_command(const char *name)
{
	struct guess g = {.word = name};

	for (const struct subcommand *s = subcommands; s->text; s++)
		if (s->name)
			guess_try(&g, s->name);
	if (g.best)
		return ctl_usage("there is no command '%s'; did you mean '%s'?", name, g.best);
	return ctl_usage("there is no command '%s'", name);
}

static int ctl_help(struct ctl *ctl)
{
	const struct subcommand *sub;

	if (ctl->argc > 1)
		return ctl_usage("help explains one command at a time");
	if (!ctl->argc) {
		help_print_list(stdout, subcommands);
		return CTL_OK;
	}
	sub = find_subcommand(ctl->argv[0]);
	if (!sub)
		return unknown_command(ctl->argv[0]);
	help_print_command(stdout, sub);
	return CTL_OK;
}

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

static int run_subcommand(int argc, char **argv)
{
	const struct subcommand *sub = find_subcommand(argv[0]);
	struct ctl ctl = {.argv = argv};
	int status;

	ctl_set_error_context(sub ? sub->name : NULL, ctl_asks_for_json(sub, argc - 1, argv + 1));
	if (!sub)
		return unknown_command(argv[0]);
	if (asks_for_help(argc - 1, argv + 1)) {
		help_print_command(stdout, sub);
		return CTL_OK;
	}
	/* The other arguments are collected at the front of the same array, so they always fit. */
	status = ctl_parse_options(&ctl, sub, argc - 1, argv + 1);
	if (!status)
		status = sub->run(&ctl);
	if (!status && ctl.all && geteuid())
		ctl_warn("--all has no effect: only root can see the jobs of other users");
	chan_free(ctl.chan);
	json_decref(ctl.warnings);
	return status;
}

static int run_command_line(int argc, char **argv)
{
	if (argc < 2) {
		help_print_list(stderr, subcommands);
		return CTL_USAGE;
	}
	if (!strcmp(argv[1], "--version") || !strcmp(argv[1], "-V")) {
		printf("mosixctl %s\n", MOSIX_VERSION);
		return CTL_OK;
	}
	if (is_help(argv[1]) || !strcmp(argv[1], "-h")) {
		help_print_list(stdout, subcommands);
		return CTL_OK;
	}
	return run_subcommand(argc - 1, argv + 1);
}

int main(int argc, char **argv)
{
	int status;

	setlocale(LC_CTYPE, "");
	status = run_command_line(argc, argv);
	if (fflush(stdout) || ferror(stdout)) {
		perror("mosixctl: standard output");
		return CTL_FAILED;
	}
	return status;
}
