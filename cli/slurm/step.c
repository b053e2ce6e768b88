/* SPDX-License-Identifier: GPL-2.0-or-later */
/* srun and its shepherds watch their children in the same loop; see step.h. */
#include "cli/slurm/step.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/slurm/command.h"
#include "cli/slurm/step_streams.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"

/* Its value is a signal for the tasks. Without one, srun has died. */
#define FROM_SRUN SIGRTMIN

constexpr int LEFTOVER_MS = 1000; /* for the end of a `tee` */
/*
 * The sender of a signal may reach the tasks itself, as a terminal and the time limit do. A
 * shepherd then gets that signal too, at about the time of srun's. It must not send a second one.
 */
constexpr int SIGNAL_DELAY_MS = 100;
constexpr int SIGNAL_ECHO_MS = 1000;

/* The children of srun, or the tasks of a shepherd. */
struct herd {
	const struct step *step;
	const struct step_node *nodes; /* of srun's children */
	const struct step_node *node;  /* of a shepherd; else NULL */
	struct step_streams *streams;
	pid_t *pids; /* 0: it has ended */
	uint32_t count, running;
	int status;
	bool has_descendants; /* at the last look */
	bool is_ending;       /* they have got SIGTERM */
	int64_t kill_at_ms;   /* or 0 */
	struct {
		int64_t due_ms, echoes_until_ms;
	} signals[SIGSYS];
};

/* srun changes its signal mask and its limit on files. Each task gets the caller's back. */
static sigset_t first_mask;
static struct rlimit first_files;

static bool kills_on_bad_exit(const struct step *s)
{
	const char *value = s->options->values[JOB_KILL_ON_BAD_EXIT];

	return value && strcmp(value, "0") != 0;
}

static bool joins_lines(const struct step *s)
{
	return s->options->values[JOB_LABEL] ||
	       (variable_number("SLURM_STEP_NUM_TASKS") > 1 && !s->options->values[JOB_UNBUFFERED]);
}

/* ------------------------------------------------------------------ signals and ends */

struct tree {
	pid_t *pids;
	size_t count, capacity;
};

static int add_to_tree(void *tree, pid_t child)
{
	struct tree *t = tree;

	return ARRAY_APPEND(t->pids, t->capacity, t->count, child);
}

static void add_children(struct tree *t, pid_t parent)
{
	_cleanup_dir_ DIR *threads = opendir(proc_path(parent, "task").s);

	for (const struct dirent *d; threads && (d = readdir(threads));)
		if (*d->d_name != '.')
			(void)proc_each_child((pid_t)number_after(d->d_name, "", 10), add_to_tree,
					      t);
}

/* Skips the group @spared, or none. Lists them first, because a death changes their parents. */
static void signal_descendants(int signal, pid_t spared)
{
	struct tree t = {};

	add_children(&t, getpid());
	for (size_t i = 0; i < t.count; i++)
		add_children(&t, t.pids[i]);
	for (size_t i = 0; i < t.count; i++)
		if (getpgid(t.pids[i]) != spared)
			(void)kill(t.pids[i], signal);
	free(t.pids);
}

static void signal_herd(struct herd *h, int signal)
{
	if (h->node)
		signal_descendants(signal, 0);
	for (uint32_t i = 0; !h->node && i < h->count; i++) {
		if (h->pids[i] && h->nodes[i].is_remote)
			(void)kill(h->pids[i], signal);
		else if (h->pids[i])
			(void)sigqueue(h->pids[i], FROM_SRUN, (union sigval){signal});
	}
	h->is_ending |= signal == SIGTERM;
}

static void note_end(struct herd *h, uint32_t i, int status)
{
	h->pids[i] = 0;
	h->running--;
	h->status = MAX(h->status, child_exit_code(status));
	if (!status)
		return;
	step_streams_drain(h->streams, false);
	if (h->node)
		step_streams_say(h->streams,
				 text_of("srun: error: %s: task %u: %s\n", h->node->facts.host,
					 h->node->facts.task + i,
					 WIFEXITED(status) ? text_of("Exited with exit code %d",
								     WEXITSTATUS(status))
							   : strsignal(WTERMSIG(status))));
	if (kills_on_bad_exit(h->step) && !h->is_ending)
		signal_herd(h, SIGTERM);
}

static void reap(struct herd *h)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		for (uint32_t i = 0; i < h->count; i++)
			if (h->pids[i] == pid)
				note_end(h, i, status);
	h->has_descendants = pid == 0;
}

static void note_signal(struct herd *h, uint32_t signal, bool is_from_srun)
{
	if (signal >= ARRAY_SIZE(h->signals))
		return;
	h->is_ending |= signal == SIGTERM;
	if (!is_from_srun) {
		/* In srun's group, the sender may have reached only that. */
		if (getpgrp() != getpid())
			signal_descendants((int)signal, getpgrp());
		h->signals[signal].due_ms = 0;
		h->signals[signal].echoes_until_ms = clock_ms() + SIGNAL_ECHO_MS;
	} else if (!h->signals[signal].due_ms && clock_ms() >= h->signals[signal].echoes_until_ms) {
		h->signals[signal].due_ms = clock_ms() + SIGNAL_DELAY_MS;
	}
}

static void take_signal(struct herd *h, int fd)
{
	struct signalfd_siginfo info;

	if (read(fd, &info, sizeof(info)) != sizeof(info) || info.ssi_signo == SIGPIPE)
		return;
	if (info.ssi_signo == SIGCHLD) {
		reap(h);
	} else if (!h->node) {
		if (info.ssi_code != SI_KERNEL) /* a terminal has reached the children too */
			signal_herd(h, (int)info.ssi_signo);
	} else if (info.ssi_signo != (uint32_t)FROM_SRUN) {
		note_signal(h, info.ssi_signo,
			    h->node->is_remote && (pid_t)info.ssi_pid == getppid());
	} else if (info.ssi_code == SI_QUEUE) {
		note_signal(h, (uint32_t)info.ssi_int, true);
	} else {
		h->is_ending = true;
		h->kill_at_ms = clock_ms();
	}
}

/* Returns the time until the next one is due, or -1. */
static int send_due_signals(struct herd *h)
{
	const int64_t now = clock_ms();
	int64_t next = INT64_MAX;

	/* After SIGTERM, the descendants of a dead task have time to save their work. */
	if (!h->kill_at_ms && (!h->running || (h->is_ending && kills_on_bad_exit(h->step))))
		h->kill_at_ms = now + (h->is_ending ? GRACE_SECONDS * 1000 : LEFTOVER_MS);
	if (h->kill_at_ms > now)
		next = h->kill_at_ms;
	else if (h->kill_at_ms)
		signal_descendants(SIGKILL, 0);
	for (size_t i = 0; i < ARRAY_SIZE(h->signals); i++) {
		if (h->signals[i].due_ms > now) {
			next = MIN(next, h->signals[i].due_ms);
		} else if (h->signals[i].due_ms) {
			h->signals[i].due_ms = 0;
			signal_descendants((int)i, 0);
		}
	}
	return next == INT64_MAX ? -1 : (int)(next - now);
}

static void serve(struct herd *h, int signals, int timeout_ms)
{
	if (step_streams_serve(h->streams, signals, timeout_ms, h->is_ending))
		take_signal(h, signals);
}

static int watch(struct herd *h, int signals)
{
	while (h->running || (h->node && h->has_descendants))
		serve(h, signals, h->node ? send_due_signals(h) : -1);
	step_streams_drain(h->streams, true);
	while (step_streams_have_output(h->streams))
		serve(h, signals, -1);
	return MAX(h->status, step_streams_have_failed(h->streams));
}

/* ------------------------------------------------------------------ the start */

/* Returns a signalfd. */
static int prepare(struct herd *h, uint32_t count)
{
	static const int signals[] = {SIGCHLD, SIGPIPE, SIGHUP,  SIGINT, SIGQUIT, SIGTERM,
				      SIGUSR1, SIGUSR2, SIGALRM, SIGURG, SIGXCPU};
	const bool is_first = !first_files.rlim_max;
	sigset_t set;
	int fd;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		sigaddset(&set, signals[i]);
	sigaddset(&set, FROM_SRUN);
	signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, &set, is_first ? &first_mask : nullptr);
	if (is_first && getrlimit(RLIMIT_NOFILE, &first_files) == 0)
		(void)setrlimit(RLIMIT_NOFILE,
				&(struct rlimit){first_files.rlim_max, first_files.rlim_max});
	fd = signalfd(-1, &set, SFD_CLOEXEC);
	if (fd < 0)
		fail("cannot watch for signals: %s", strerror(errno));
	h->count = h->running = count;
	h->pids = keep(calloc(count, sizeof(*h->pids)));
	h->streams = step_streams_new(count);
	return fd;
}

/* Takes the @fds that are not -1 as the child's standard streams. Returns true in the child. */
static bool fork_child(struct herd *h, uint32_t i, int fds[3], int death_signal)
{
	const pid_t parent = getpid();

	if (h->count > 1 && !h->step->options->values[JOB_INPUT])
		fds[STDIN_FILENO] = step_streams_add_input(h->streams);
	h->pids[i] = fork();
	if (h->pids[i] < 0)
		fail("cannot start a task: %s", strerror(errno));
	for (int n = 0; n <= STDERR_FILENO; n++) {
		if (!h->pids[i] && fds[n] >= 0)
			(void)dup2(fds[n], n);
		fd_close(fds[n]);
	}
	if (!h->pids[i] && (prctl(PR_SET_PDEATHSIG, death_signal) < 0 || getppid() != parent))
		_exit(EXIT_FAILURE);
	return !h->pids[i];
}

static void set_place(const struct name_facts *facts)
{
	set_variable("SLURM_PROCID", "%u", facts->task);
	set_variable("SLURM_NODEID", "%u", facts->node);
	set_variable("SLURMD_NODENAME", "%s", facts->host);
}

/* Like Slurm, this also looks in the working directory, and exits with an errno. */
[[noreturn]] static void execute(char **argv)
{
	if (first_files.rlim_max) {
		sigprocmask(SIG_SETMASK, &first_mask, nullptr);
		(void)setrlimit(RLIMIT_NOFILE, &first_files);
	}
	execvp(argv[0], argv);
	if (errno == ENOENT && !strchr(argv[0], '/'))
		execvp(text_of("./%s", argv[0]), argv);
	say("error: cannot run %s: %s", argv[0], strerror(errno));
	_exit(errno == EACCES ? EACCES : ENOENT);
}

[[noreturn]] static void become_task(const struct step *s, const struct name_facts *facts,
				     uint32_t local_id)
{
	char *const *v = s->options->values;
	struct job_files files = {.input = v[JOB_INPUT], .append = true};

	if (!joins_lines(s))
		files = (struct job_files){v[JOB_INPUT], v[JOB_OUTPUT], v[JOB_ERROR], true};
	job_files_redirect(&files, facts);
	job_tmpdir_prepare();
	set_place(facts);
	set_variable("SLURM_LOCALID", "%u", local_id);
	set_variable("SLURM_TASK_PID", "%d", getpid());
	/* If a script hides its MPI from us, this makes MPICH fail. */
	if (variable_number("SLURM_STEP_NUM_TASKS") > 1 && !v[JOB_MPI])
		set_variable("PMI_FD", "%d", INT_MAX);
	execute(s->program);
}

static int open_target(const char *pattern, const struct name_facts *facts, int otherwise)
{
	return pattern ? job_file_open(job_file_name(pattern, facts), O_WRONLY | O_CREAT | O_APPEND)
		       : otherwise;
}

static void start_task(struct herd *h, uint32_t local_id)
{
	char *const *v = h->step->options->values;
	struct name_facts facts = h->node->facts;
	int fds[3] = {-1, -1, -1};

	facts.task += local_id;
	if (joins_lines(h->step)) {
		const int width =
			snprintf(nullptr, 0, "%u", variable_number("SLURM_STEP_NUM_TASKS") - 1);
		const char *label = v[JOB_LABEL] ? text_of("%*u: ", width, facts.task) : nullptr;
		const int output = open_target(v[JOB_OUTPUT], &facts, STDOUT_FILENO);
		const int errors =
			open_target(v[JOB_ERROR], &facts, v[JOB_OUTPUT] ? output : STDERR_FILENO);

		fds[STDOUT_FILENO] = step_streams_add_output(h->streams, output, label);
		fds[STDERR_FILENO] = step_streams_add_output(h->streams, errors, label);
	}
	if (fork_child(h, local_id, fds, SIGKILL))
		become_task(h->step, &facts, local_id);
}

static int be_shepherd(const struct step *s, const struct step_node *node)
{
	struct herd h = {.step = s, .node = node};
	const int signals = prepare(&h, node->tasks);
	struct proc_stat st;

	/* Only in srun's group can the tasks use its terminal. */
	if (proc_stat(getpid(), &st) == 0 && !st.has_terminal)
		(void)setpgid(0, 0);
	(void)prctl(PR_SET_NAME, "slurm-step");
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	for (uint32_t i = 0; i < node->tasks; i++)
		start_task(&h, i);
	return watch(&h, signals);
}

int step_run_shepherd(const struct step *s)
{
	struct step_node node = {job_facts(), variable_number(STEP_NODE_TASKS), true};

	node.facts.step = getenv("SLURM_STEP_ID");
	node.facts.node = variable_number("SLURM_NODEID");
	node.facts.task = variable_number("SLURM_PROCID");
	(void)unsetenv(STEP_NODE_TASKS);
	return be_shepherd(s, &node);
}

[[noreturn]] static void call_shepherd(const struct step *s, const struct step_node *node)
{
	size_t count = 0;
	char **argv;

	while (s->argv[count])
		count++;
	argv = keep(calloc(count + 4, sizeof(*argv)));
	argv[0] = text_of(MOSIX_BINDIR "/mosix-rsh");
	argv[1] = text_of("-E");
	argv[2] = text_of("%s", node->facts.host);
	argv[3] = text_of(MOSIX_SLURMDIR "/srun");
	memcpy(argv + 4, s->argv + 1, count * sizeof(*argv));
	set_place(&node->facts);
	set_variable(STEP_NODE_TASKS, "%u", node->tasks);
	execute(argv);
}

int step_run(const struct step *s, const struct step_node *nodes, uint32_t count)
{
	struct herd h = {.step = s, .nodes = nodes};
	int signals;

	if (s->options->values[JOB_PTY] && !nodes->is_remote && !joins_lines(s))
		become_task(s, &nodes->facts, 0);
	signals = prepare(&h, count);
	(void)prctl(PR_SET_NAME, "srun"); /* by which the wrapper's timer finds us */
	for (uint32_t i = 0; i < count; i++) {
		int fds[3] = {-1, -1, -1};

		for (int n = STDOUT_FILENO; count > 1 && joins_lines(s) && n <= STDERR_FILENO; n++)
			fds[n] = step_streams_add_output(h.streams, n, nullptr);
		if (!fork_child(&h, i, fds, nodes[i].is_remote ? SIGKILL : FROM_SRUN))
			continue;
		if (nodes[i].is_remote)
			call_shepherd(s, &nodes[i]);
		step_streams_close(h.streams);
		close(signals);
		_exit(be_shepherd(s, &nodes[i]));
	}
	return watch(&h, signals);
}
