/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first program of each job; see wrapper.h. */
#include "cli/slurm/wrapper.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/slurm/command.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "job/scratch/home_tmp.h"

#define PIECE_BYTES 65536 /* of the script in one variable; Linux takes twice that */
#define FIRST_OWN_FD 100  /* above those that scripts name */
#define TICK_MS 200
#define PAUSE_MS 3000 /* a longer tick means that the job did not run */

void wrapper_plan_script(const char *script, const struct job_files *files)
{
	for (size_t i = 0, len = strlen(script); i * PIECE_BYTES < len; i++)
		set_variable(text_of(WRAPPER_PREFIX "SCRIPT_%zu", i), "%.*s", PIECE_BYTES,
			     script + i * PIECE_BYTES);
	if (files->input)
		set_variable(WRAPPER_PREFIX "INPUT", "%s", files->input);
	if (files->error)
		set_variable(WRAPPER_PREFIX "ERROR", "%s", files->error);
	if (files->append)
		set_variable(WRAPPER_PREFIX "APPEND", "1");
	set_variable(WRAPPER_PREFIX "OUTPUT", "%s", files->output);
}

void wrapper_plan_signal(int signal, bool is_for_script, uint32_t after_seconds)
{
	set_variable(is_for_script ? WRAPPER_PREFIX "SCRIPT_SIGNAL" : WRAPPER_PREFIX "STEP_SIGNAL",
		     "%d", signal);
	set_variable(WRAPPER_PREFIX "SIGNAL_AFTER", "%u", after_seconds);
}

/* Returns the variable or NULL, and hides it from the job. */
static const char *take(const char *name)
{
	const char *value = getenv(name);

	value = value ? text_of("%s", value) : NULL;
	(void)unsetenv(name);
	return value;
}

static uint32_t take_number(const char *name)
{
	const uint32_t n = variable_number(name);

	(void)unsetenv(name);
	return n;
}

/* ------------------------------------------------------------------ files */

static const char *variable_text(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

static unsigned long long id_in(const char *name)
{
	uint64_t job;

	return jobid_parse(variable_text(name), &job) < 0 ? 0 : id_of_job(job);
}

struct name_facts job_facts(void)
{
	return (struct name_facts){.job_name = variable_text("SLURM_JOB_NAME"),
				   .user = variable_text("SLURM_JOB_USER"),
				   .host = variable_text("SLURMD_NODENAME"),
				   .id = id_in("MOSIX_JOB"),
				   .array_id = id_in("MOSIX_ARRAY"),
				   .index = variable_number("MOSIX_INDEX")};
}

char *job_file_name(const char *pattern, const struct name_facts *facts)
{
	char *name = NULL;
	size_t len;
	FILE *f = keep(open_memstream(&name, &len));

	file_name_write(f, strcasecmp(pattern, "none") ? pattern : "/dev/null", facts);
	return keep(fclose(f) == 0 ? name : NULL);
}

/* If this fails, so does the file's opening. */
static void make_parents(const char *name)
{
	for (const char *slash = name; *slash && (slash = strchr(slash + 1, '/'));)
		(void)mkdir(text_of("%.*s", (int)(slash - name), name), 0777);
}

/* The files of a step are home's on every node. */
static const char *name_at_home(const char *name)
{
	_cleanup_free_ char *directory = *name == '/' ? nullptr : getcwd(nullptr, 0);
	char *other = home_tmp_path(directory ? text_of("%s/%s", directory, name) : name);

	return other ? keep(other) : name;
}

int job_file_open(const char *name, int flags)
{
	int fd;

	name = name_at_home(name);
	fd = open(name, flags | O_NOCTTY | O_CLOEXEC, 0666);
	if (fd < 0 && errno == ENOENT && (flags & O_CREAT)) {
		make_parents(name);
		fd = open(name, flags | O_NOCTTY | O_CLOEXEC, 0666);
	}
	if (fd < 0)
		fail("cannot open %s: %s", name, strerror(errno));
	return fd;
}

static void redirect(int target, const char *name, int flags)
{
	const int fd = job_file_open(name, flags);

	if (dup2(fd, target) < 0 || fd_set_cloexec(target, false) < 0)
		fail("cannot open %s: %s", name, strerror(errno));
	if (fd != target)
		close(fd);
}

void job_files_redirect(const struct job_files *files, const struct name_facts *facts)
{
	const int flags = O_WRONLY | O_CREAT | O_APPEND | (files->append ? 0 : O_TRUNC);
	const char *output = files->output ? job_file_name(files->output, facts) : NULL;
	const char *error = files->error ? job_file_name(files->error, facts) : output;

	if (error)
		redirect(STDERR_FILENO, error, flags);
	if (output && !strcmp(output, error))
		(void)dup2(STDERR_FILENO, STDOUT_FILENO);
	else if (output)
		redirect(STDOUT_FILENO, output, flags);
	if (files->input)
		redirect(STDIN_FILENO, job_file_name(files->input, facts), O_RDONLY);
}

void job_tmpdir_prepare(void)
{
	const char *dir = variable_text("TMPDIR");

	if (*dir && (mkdir(dir, 0700) == 0 || errno == EEXIST) &&
	    access(text_of("%s/.", dir), W_OK | X_OK) == 0)
		return;
	if (*dir)
		say("error: cannot use TMPDIR %s: %s; setting it to /tmp", dir, strerror(errno));
	set_variable("TMPDIR", "/tmp");
}

/* A file in memory moves with the job, and leaves nothing behind. Returns its descriptor. */
static int make_file(const char *name)
{
	_cleanup_fd_ int fd = memfd_create(name, 0);
	const int high = fd < 0 ? -1 : fcntl(fd, F_DUPFD, FIRST_OWN_FD);

	if (high < 0)
		fail("cannot make the job's %s: %s", name, strerror(errno));
	return high;
}

/* Unlike /dev/fd, this path also works in a child that has closed its descriptors. */
static char *path_of(int fd)
{
	return text_of("/proc/%d/fd/%d", getpid(), fd);
}

static char *store_script(void)
{
	const int fd = make_file("slurm_script");
	const char *piece;

	for (size_t i = 0; (piece = take(text_of(WRAPPER_PREFIX "SCRIPT_%zu", i))); i++)
		if (fd_write_full(fd, piece, strlen(piece)) < 0)
			fail("cannot store the script: %s", strerror(errno));
	return path_of(fd);
}

/* ------------------------------------------------------------------ --signal */

/* Each srun passes the signal on to its tasks. */
static void signal_steps(int signal)
{
	_cleanup_dir_ DIR *proc = opendir(own_proc_path());

	for (const struct dirent *d; proc && (d = readdir(proc));) {
		const pid_t pid = (pid_t)number_parse(d->d_name, 1, INT_MAX);
		_cleanup_free_ char *name = NULL;

		if (pid > 0 && getsid(pid) == getsid(0) &&
		    file_read_at(dirfd(proc), text_of("%d/comm", pid), NAME_MAX, &name, NULL) ==
			    0 &&
		    !strcmp(name, "srun\n"))
			(void)kill(pid, signal);
	}
}

/* Like the time limit, this leaves out the time for which the job was frozen or parked. */
static void sleep_running_time(uint32_t seconds, pid_t script)
{
	for (int64_t left = seconds * INT64_C(1000), then = clock_ms(), now; left > 0; then = now) {
		poll(NULL, 0, (int)MIN(left, TICK_MS));
		if (kill(script, 0) < 0) /* mosix-init would wait for us */
			_exit(EXIT_SUCCESS);
		now = clock_ms();
		left -= MIN(now - then, PAUSE_MS);
	}
}

/* The timer is a grandchild, so that a script's `wait` does not wait for it. */
static void start_timer(void)
{
	const int for_script = (int)take_number(WRAPPER_PREFIX "SCRIPT_SIGNAL");
	const int for_steps = (int)take_number(WRAPPER_PREFIX "STEP_SIGNAL");
	const uint32_t planned = take_number(WRAPPER_PREFIX "SIGNAL_AFTER");
	/* scontrol may have changed the limit since the submission. */
	const int64_t limit = variable_number("MOSIX_TIME_LIMIT");
	const int64_t seconds = planned + limit - take_number(WRAPPER_TIME_LIMIT);
	const pid_t script = getpid();
	int status = 0;
	sigset_t all;
	pid_t child;

	if (!planned || !limit)
		return;
	child = fork();
	if (child != 0) {
		if (child < 0 || (waitpid(child, &status, 0) > 0 && status))
			fail("cannot start the timer for --signal");
		return;
	}
	child = fork();
	if (child != 0)
		_exit(child < 0);
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	(void)prctl(PR_SET_NAME, "slurm-timer");
	closefrom(0);
	sleep_running_time((uint32_t)MAX(seconds, 1), script);
	if (for_script)
		(void)kill(script, for_script);
	else
		signal_steps(for_steps);
	_exit(EXIT_SUCCESS);
}

/* ------------------------------------------------------------------ the start */

/* A job that can move has its home's name, wherever it runs. */
static void set_nodes(void)
{
	char *rest = text_of("%s", variable_text("MOSIX_RSH_NODES")), *names = rest, *out = rest;
	char host[HOST_NAME_MAX + 1] = "";

	for (; *rest; rest += *rest == '=' ? strcspn(rest, ",") : 1)
		if (*rest != '=')
			*out++ = *rest;
	*out = '\0';
	if (!*names && gethostname(host, sizeof(host) - 1) == 0)
		names = host;
	set_variable("SLURM_JOB_NODELIST", "%s", names);
	set_variable("SLURM_NODELIST", "%s", names);
	set_variable("SLURMD_NODENAME", "%.*s", (int)strcspn(names, ","), names);
}

static void set_variables(void)
{
	const struct name_facts facts = job_facts();
	const uint32_t time_limit = variable_number("MOSIX_TIME_LIMIT");
	const long long now = time(NULL);

	if (!facts.id)
		fail("this program runs only in the jobs of sbatch and srun");
	set_variable("SLURM_JOB_ID", "%llu", facts.id);
	set_variable("SLURM_JOBID", "%llu", facts.id);
	if (facts.array_id) {
		set_variable("SLURM_ARRAY_JOB_ID", "%llu", facts.array_id);
		set_variable("SLURM_ARRAY_TASK_ID", "%u", facts.index);
	}
	if (variable_number("MOSIX_RESTARTS"))
		set_variable("SLURM_RESTART_COUNT", "%u", variable_number("MOSIX_RESTARTS"));
	set_variable("SLURM_JOB_START_TIME", "%lld", now);
	if (time_limit)
		set_variable("SLURM_JOB_END_TIME", "%lld", now + time_limit);
	set_variable("SLURM_NODEID", "0");
	set_variable("SLURM_PROCID", "0");
	set_variable("SLURM_LOCALID", "0");
	set_variable("SLURM_TASK_PID", "%d", getpid());
	set_nodes();
}

int wrapper_main(int argc, char **argv)
{
	const struct job_files files = {take(WRAPPER_PREFIX "INPUT"), take(WRAPPER_PREFIX "OUTPUT"),
					take(WRAPPER_PREFIX "ERROR"),
					take_number(WRAPPER_PREFIX "APPEND")};
	struct name_facts facts;

	if (argc < 2)
		fail("the command is missing");
	set_variables();
	start_timer();
	if (!files.output) {
		program_invocation_short_name = argv[1];
		return srun_main(argc - 1, argv + 1);
	}
	facts = job_facts();
	job_files_redirect(&files, &facts);
	job_tmpdir_prepare();
	set_variable(WRAPPER_STEPS, "%s", path_of(make_file("slurm_steps")));
	argv[1] = store_script();
	execv(argv[1], argv + 1);
	say("error: cannot run the interpreter in the script's first line: %s", strerror(errno));
	return 2; /* as Slurm does */
}
