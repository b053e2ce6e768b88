/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * srun: inside a job it runs the tasks of a step, on further nodes through mosix-rsh. Outside, it
 * waits for a job of its own, in which the wrapper calls it again.
 */
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/command/find_program.h"
#include "cli/slurm/command.h"
#include "cli/slurm/step_room.h"
#include "cli/slurm/submission.h"
#include "cli/slurm/wrapper.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/word_list.h"

#define LINE_BYTES 4096
#define WORDS_SEARCHED 8           /* for a program with MPI */
#define BYTES_SEARCHED (16u << 20) /* of each; a program names its libraries early */
#define OWN_JOB WRAPPER_PREFIX "SRUN"

/* A task's output or errors, for --label. */
struct stream {
	int fd;
	size_t len;
	char line[LINE_BYTES];
};

struct task {
	pid_t pid; /* 0: it has ended */
	uint32_t local_id;
	bool is_remote;
	struct name_facts facts;
	struct stream *streams; /* two, or NULL */
};

struct step {
	const struct job_options *options;
	char **argv;
	struct task *tasks;
	uint32_t count, running;
	int status;
	sigset_t old_mask;
};

/* ------------------------------------------------------------------ MPI */

static bool uses_mpi(const char *path)
{
	_cleanup_fd_ int fd = -1;
	struct stat st;
	size_t len;
	void *data;
	bool found;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) || st.st_size < 4)
		return false;
	len = MIN((size_t)st.st_size, BYTES_SEARCHED);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	data = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);
	if (!data || data == MAP_FAILED)
		return false;
	if (!memcmp(data, "\177ELF", 4))
		found = memmem(data, len, "\0MPI_Init", 9) || memmem(data, len, "\0libmpi", 7);
	else
		found = memmem(data, len, "from mpi4py", 11) ||
			memmem(data, len, "import mpi4py", 13);
	munmap(data, len);
	return found;
}

/* Without PMI, each task would take itself for rank 0 of 1. */
static void refuse_mpi(const struct job_options *o, char **argv, uint32_t tasks)
{
	const char *mpi = o->values[JOB_MPI];
	char program[PATH_MAX];
	bool found = mpi;

	if (tasks == 1 || (mpi && !strcmp(mpi, "none")))
		return;
	for (size_t i = 0; !found && i < WORDS_SEARCHED && argv[i]; i++) {
		find_program(argv[i], program);
		found = uses_mpi(argv[i]) || uses_mpi(program);
	}
	if (found)
		fail("this srun has no PMI, so it cannot start a program with MPI; write 'mpirun "
		     "-n "
		     "%u %s ...' in a batch script, or --mpi=none for tasks that work alone",
		     tasks, argv[0]);
}

/* ------------------------------------------------------------------ the start of the tasks */

static struct step_need find_need(const struct job_options *o, char **hosts, uint32_t count)
{
	const char *wanted = o->values[JOB_NODELIST], *unwanted = o->values[JOB_EXCLUDE];
	const uint32_t per_node = job_option_number(o, JOB_NTASKS_PER_NODE);
	struct step_need n = {.job_nodes = count,
			      .node_cpus = MAX(1, variable_number("MOSIX_CPUS")),
			      .nodes = job_option_number(o, JOB_NODES),
			      .tasks = job_option_number(o, JOB_NTASKS),
			      .task_cpus = job_option_number(o, JOB_CPUS_PER_TASK)};
	bool *allowed = keep(calloc(count, sizeof(*allowed)));
	size_t in_count, out_count;
	char **in = hosts_of(wanted ? wanted : "", &in_count);
	char **out = hosts_of(unwanted ? unwanted : "", &out_count);
	uint32_t usable = 0;

	for (uint32_t i = 0; i < count; i++) {
		allowed[i] = (!in_count || word_list_has((const char *const *)in, hosts[i])) &&
			     !word_list_has((const char *const *)out, hosts[i]);
		usable += allowed[i];
	}
	if (!usable || n.nodes > usable)
		fail("the step asks for nodes that the job lacks; it has %s",
		     getenv("SLURM_JOB_NODELIST"));
	if (!n.tasks && !per_node)
		n.tasks = n.nodes * variable_number("SLURM_NTASKS_PER_NODE");
	n.nodes = n.nodes ? n.nodes : usable;
	if (!n.tasks)
		n.tasks = per_node ? per_node * n.nodes : variable_number("SLURM_NTASKS");
	n.tasks = n.tasks ? n.tasks : n.nodes;
	n.nodes = MIN(n.nodes, per_node ? howmany(n.tasks, per_node) : n.tasks);
	if (!n.task_cpus)
		n.task_cpus = MAX(1, variable_number("SLURM_CPUS_PER_TASK"));
	if ((uint64_t)howmany(n.tasks, n.nodes) * n.task_cpus > n.node_cpus &&
	    !o->values[JOB_OVERCOMMIT])
		fail("%u tasks with %u CPUs each need more than the job's %u CPUs on each of %u "
		     "nodes; ask sbatch for more, or add --overcommit",
		     n.tasks, n.task_cpus, n.node_cpus, n.nodes);
	n.overlaps = o->values[JOB_OVERLAP] || o->values[JOB_OVERCOMMIT];
	n.allowed = allowed;
	return n;
}

static void place_tasks(struct step *s)
{
	const char *list = getenv("SLURM_JOB_NODELIST"), *names = "";
	size_t count;
	char **hosts = hosts_of(list ? list : "", &count);
	const struct step_need need = find_need(s->options, hosts, (uint32_t)count);
	uint32_t *nodes = keep(calloc(need.nodes, sizeof(*nodes)));
	struct name_facts facts = job_facts();
	const char *here = facts.host;

	refuse_mpi(s->options, s->argv, need.tasks);
	facts.step = text_of("%u", step_room_take(&need, nodes));
	s->tasks = keep(calloc(need.tasks, sizeof(*s->tasks)));
	for (facts.node = 0; facts.node < need.nodes; facts.node++) {
		facts.host = hosts[nodes[facts.node]];
		names = text_of("%s%s%s", names, *names ? "," : "", facts.host);
		for (uint32_t i = 0; i < tasks_on_node(need.tasks, need.nodes, facts.node); i++) {
			facts.task = s->count;
			s->tasks[s->count++] = (struct task){.local_id = i,
							     .is_remote = strcmp(facts.host, here),
							     .facts = facts};
		}
	}
	(void)unsetenv(WRAPPER_STEPS); /* a step inside this one shares its CPUs */
	set_variable("SLURM_STEP_ID", "%s", facts.step);
	set_variable("SLURM_STEPID", "%s", facts.step);
	set_variable("SLURM_STEP_NODELIST", "%s", names);
	set_variable("SLURM_STEP_NUM_NODES", "%u", need.nodes);
	set_variable("SLURM_NNODES", "%u", need.nodes);
	set_variable("SLURM_STEP_NUM_TASKS", "%u", need.tasks);
	set_variable("SLURM_NTASKS", "%u", need.tasks);
	set_variable("SLURM_NPROCS", "%u", need.tasks);
	set_variable("SLURM_STEP_TASKS_PER_NODE", "%s",
		     tasks_per_node_text(need.tasks, need.nodes));
	set_variable("SLURM_TASKS_PER_NODE", "%s", tasks_per_node_text(need.tasks, need.nodes));
	if (s->options->values[JOB_CPUS_PER_TASK]) {
		if (variable_number("OMP_NUM_THREADS") == variable_number("SLURM_CPUS_PER_TASK"))
			set_variable("OMP_NUM_THREADS", "%u", need.task_cpus);
		set_variable("SLURM_CPUS_PER_TASK", "%u", need.task_cpus);
	}
}

static char *shell_command(char *const *argv)
{
	char *text = NULL;
	size_t len;
	FILE *f = keep(open_memstream(&text, &len));

	fputs("exec", f);
	for (; *argv; argv++) {
		fputs(" '", f);
		for (const char *p = *argv; *p; p++)
			if (*p == '\'')
				fputs("'\\''", f);
			else
				fputc(*p, f);
		fputc('\'', f);
	}
	return keep(fclose(f) == 0 ? text : NULL);
}

static struct job_files files_of(const struct step *s, const struct task *t)
{
	char *const *v = s->options->values;
	struct job_files files = {v[JOB_INPUT], v[JOB_OUTPUT], v[JOB_ERROR], true};

	if (!files.input && t != s->tasks)
		files.input = "/dev/null";
	return files;
}

[[noreturn]] static void become_task(const struct step *s, const struct task *t)
{
	const struct job_files files = files_of(s, t);

	job_files_redirect(&files, &t->facts);
	job_tmpdir_prepare();
	set_variable("SLURM_PROCID", "%u", t->facts.task);
	set_variable("SLURM_LOCALID", "%u", t->local_id);
	set_variable("SLURM_NODEID", "%u", t->facts.node);
	set_variable("SLURMD_NODENAME", "%s", t->facts.host);
	set_variable("SLURM_TASK_PID", "%d", getpid());
	/* If a script hides its MPI from us, these make MPICH fail and Open MPI warn. */
	if (s->count > 1 && !s->options->values[JOB_MPI]) {
		set_variable("PMI_FD", "%d", INT_MAX);
		set_variable("PMI_SIZE", "%u", s->count);
		set_variable("PMI_RANK", "%u", t->facts.task);
	}
	sigprocmask(SIG_SETMASK, &s->old_mask, NULL);
	if (t->is_remote)
		execl(MOSIX_BINDIR "/mosix-rsh", "mosix-rsh", t->facts.host, shell_command(s->argv),
		      NULL);
	else
		execvp(s->argv[0], s->argv);
	say("error: cannot run %s: %s", t->is_remote ? "mosix-rsh" : s->argv[0], strerror(errno));
	_exit(errno == EACCES ? EACCES : ENOENT); /* as Slurm does */
}

/* Tasks may share a file, so none of them may empty it. */
static void empty_files(const struct step *s)
{
	const char *patterns[] = {s->options->values[JOB_OUTPUT], s->options->values[JOB_ERROR]};

	for (const struct task *t = s->tasks; t < s->tasks + s->count; t++)
		for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
			if (patterns[i] && truncate(job_file_name(patterns[i], &t->facts), 0) < 0)
				continue; /* the task makes the file, or says why not */
}

static void start_task(struct step *s, struct task *t)
{
	const pid_t parent = getpid();
	int pipes[2][2];

	if (s->options->values[JOB_LABEL])
		t->streams = keep(calloc(2, sizeof(*t->streams)));
	if ((t->streams && (pipe2(pipes[0], O_CLOEXEC) < 0 || pipe2(pipes[1], O_CLOEXEC) < 0)) ||
	    (t->pid = fork()) < 0)
		fail("cannot start task %u: %s", t->facts.task, strerror(errno));
	for (int i = 0; t->streams && i < 2; i++) {
		t->streams[i].fd = pipes[i][0];
		if (!t->pid)
			(void)dup2(pipes[i][1], STDOUT_FILENO + i);
		close(pipes[i][1]);
	}
	if (!t->pid && (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent))
		_exit(EXIT_FAILURE);
	if (!t->pid)
		become_task(s, t);
	s->running++;
}

/* ------------------------------------------------------------------ while they run */

/* Reads once from the stream @i of @t, and writes the whole lines. Returns false at its end. */
static bool relay(const struct step *s, const struct task *t, int i)
{
	struct stream *in = &t->streams[i];
	const ssize_t n = read(in->fd, in->line + in->len, sizeof(in->line) - in->len);
	const int width = snprintf(NULL, 0, "%u", s->count - 1);
	FILE *out = i ? stderr : stdout;

	in->len += (size_t)MAX(n, 0);
	while (in->len) {
		const char *end = memchr(in->line, '\n', in->len);
		const size_t len = end ? (size_t)(end - in->line) + 1 : in->len;

		if (!end && n > 0 && in->len < sizeof(in->line))
			break;
		fprintf(out, "%*u: ", width, t->facts.task);
		fwrite(in->line, 1, len, out);
		if (!end)
			fputc('\n', out);
		in->len -= len;
		memmove(in->line, in->line + len, in->len);
	}
	fflush(out);
	if (n <= 0)
		in->fd = fd_close(in->fd);
	return n > 0;
}

static void signal_tasks(const struct step *s, int signal)
{
	for (const struct task *t = s->tasks; t < s->tasks + s->count; t++)
		if (t->pid)
			(void)kill(t->pid, signal);
}

static void note_end(struct step *s, struct task *t, int status)
{
	const char *kills = s->options->values[JOB_KILL_ON_BAD_EXIT];

	t->pid = 0;
	s->running--;
	for (int i = 0; t->streams && i < 2; i++)
		if (t->streams[i].fd >= 0 && fd_set_nonblock(t->streams[i].fd, true) == 0)
			while (relay(s, t, i))
				;
	s->status =
		MAX(s->status, WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
	if (!status)
		return;
	say("error: %s: task %u: %s", t->facts.host, t->facts.task,
	    WIFEXITED(status) ? text_of("Exited with exit code %d", WEXITSTATUS(status))
			      : strsignal(WTERMSIG(status)));
	if (kills && strcmp(kills, "0") != 0)
		signal_tasks(s, SIGTERM);
}

static void take_signal(struct step *s, int fd)
{
	struct signalfd_siginfo info;
	int status;

	if (read(fd, &info, sizeof(info)) != sizeof(info))
		return;
	/* A terminal has sent its signal to the tasks too. */
	if (info.ssi_signo != SIGCHLD && info.ssi_code != SI_KERNEL)
		signal_tasks(s, (int)info.ssi_signo);
	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
		for (struct task *t = s->tasks; t < s->tasks + s->count; t++)
			if (t->pid == pid)
				note_end(s, t, status);
}

static int run_tasks(struct step *s)
{
	static const int signals[] = {SIGCHLD, SIGHUP,  SIGINT,  SIGQUIT, SIGTERM,
				      SIGUSR1, SIGUSR2, SIGALRM, SIGURG,  SIGXCPU};
	const size_t streams = s->options->values[JOB_LABEL] ? 2 * (size_t)s->count : 0;
	struct pollfd *p = keep(calloc(streams + 1, sizeof(*p)));
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		sigaddset(&set, signals[i]);
	signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, &set, &s->old_mask);
	p[streams] = (struct pollfd){.fd = signalfd(-1, &set, SFD_CLOEXEC), .events = POLLIN};
	if (p[streams].fd < 0)
		fail("cannot watch for signals: %s", strerror(errno));
	(void)prctl(PR_SET_NAME, "srun"); /* by which the wrapper's timer finds us */
	for (uint32_t i = 0; i < s->count; i++)
		start_task(s, &s->tasks[i]);
	while (s->running) {
		for (size_t i = 0; i < streams; i++)
			p[i] = (struct pollfd){s->tasks[i / 2].streams[i % 2].fd, POLLIN, 0};
		if (poll(p, streams + 1, -1) <= 0)
			continue;
		for (size_t i = 0; i < streams; i++)
			if (p[i].revents)
				relay(s, &s->tasks[i / 2], (int)(i % 2));
		if (p[streams].revents)
			take_signal(s, p[streams].fd);
	}
	step_room_leave();
	return s->status;
}

static void warn_in_job(const struct job_options *o)
{
	job_options_warn(o);
	if (o->values[JOB_TIME] || o->values[JOB_SIGNAL] || o->values[JOB_DEPENDENCY])
		say("warning: a step ignores --time, --signal and --dependency; give them to "
		    "sbatch");
	if (o->values[JOB_GRES] || o->values[JOB_GPUS] || o->values[JOB_GPUS_PER_NODE])
		say("warning: a step ignores --gres and --gpus; it sees all GPUs of the job");
}

int srun_main(int argc, char **argv)
{
	struct job_options o = {.is_srun = true};
	const int first = job_options_read(&o, argc, argv, "");
	struct step s = {.options = &o, .argv = argv + first};
	char *const *v = o.values;

	if (first == argc)
		fail("the command is missing; see --help");
	job_options_check(&o);
	if (v[JOB_LABEL] && (v[JOB_OUTPUT] || v[JOB_ERROR]))
		fail("--label excludes --output and --error; redirect srun, or put %%t in the "
		     "name");
	if (!getenv("MOSIX_JOB") || !getenv("SLURM_JOB_ID")) {
		struct run_opts run = submission_prepare(&o, basename(argv[first]));

		refuse_mpi(&o, s.argv, MAX(variable_number("SLURM_NTASKS"), run.queue->nodes));
		job_options_warn(&o);
		set_variable(OWN_JOB, "1");
		run.inherits = run.close_fds = true;
		argv[0] = program_invocation_short_name;
		submission_start(&run, argc, argv);
	}
	if (getenv(OWN_JOB)) {
		/* These have chosen the job's nodes, and a job that can move has its home's name.
		 */
		o.values[JOB_NODES] = o.values[JOB_NODELIST] = o.values[JOB_EXCLUDE] = NULL;
	} else {
		warn_in_job(&o);
		job_options_export(&o);
	}
	(void)unsetenv(OWN_JOB);
	if (v[JOB_CHDIR] && chdir(v[JOB_CHDIR]) < 0)
		job_option_refuse(&o, JOB_CHDIR, strerror(errno));
	if (v[JOB_PTY]) {
		o.values[JOB_NTASKS] = o.values[JOB_NODES] = text_of("1");
		o.values[JOB_OVERLAP] = text_of("1");
	}
	place_tasks(&s);
	if (!job_options_append(&o))
		empty_files(&s);
	if (v[JOB_PTY]) {
		sigprocmask(SIG_BLOCK, NULL, &s.old_mask);
		become_task(&s, s.tasks);
	}
	return run_tasks(&s);
}
