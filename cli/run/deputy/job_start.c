/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds and sends the deputy's JobStart. The message lives on the stack and borrows its strings.
 */
#include "cli/run/deputy/job_start.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/run/command/find_program.h"
#include "cli/run/command/private_folders.h"
#include "cli/run/deputy/hold_thread.h"
#include "cli/run/script/script_list.h"
#include "cli/run/user/signal_bit.h"
#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"
#include "common/net/message.h"
#include "common/system/cpu_mask.h"
#include "common/system/scheduling.h"
#include "job/container/pid_range.h"

struct parts {
	Mosix__JobStart start;
	Mosix__JobSpec spec;
	Mosix__WinSize winsize;
	Mosix__PidRange pids[JOB_PID_RANGES_MAX], *pid_list[JOB_PID_RANGES_MAX];
	Mosix__Rlimit limits[RLIM_NLIMITS];
	Mosix__Rlimit *limit_list[RLIM_NLIMITS];
	uint32_t ignored[NSIG];
	uint32_t file_fds[STDIO_PIPES_MAX], append_fds[STDIO_PIPES_MAX];
	uint64_t file_inodes[STDIO_PIPES_MAX];
	struct termios termios;
	struct script_list scripts;
	char cwd[PATH_MAX];
	char program[PATH_MAX];
};

uint64_t job_start_ignored_signals(void)
{
	uint64_t set = 0;
	struct sigaction sa;

	for (int sig = 1; sig < NSIG; sig++)
		if (sigaction(sig, NULL, &sa) == 0 && sa.sa_handler == SIG_IGN)
			set |= signal_bit(sig);
	return set;
}

static size_t list_ignored_signals(uint32_t ret[NSIG])
{
	const uint64_t set = job_start_ignored_signals();
	size_t n = 0;

	for (uint32_t sig = 1; sig < NSIG; sig++)
		if (set & signal_bit((int)sig))
			ret[n++] = sig;
	return n;
}

/* Converts a list of strings for protobuf. The caller frees *ret; the strings are not copied. */
static int list_strings(char *const *list, ProtobufCBinaryData **ret, size_t *ret_count)
{
	ProtobufCBinaryData *out;
	size_t n = 0;

	while (list && list[n])
		n++;
	out = calloc(n + 1, sizeof(*out));
	if (!out)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		out[i].data = (uint8_t *)list[i];
		out[i].len = strlen(list[i]);
	}
	*ret = out;
	*ret_count = n;
	return 0;
}

static void set_limits(struct parts *p)
{
	struct rlimit l;
	size_t n = 0;

	for (uint32_t i = 0; i < RLIM_NLIMITS; i++) {
		Mosix__Rlimit *out = &p->limits[n];

		if (getrlimit((__rlimit_resource_t)i, &l) < 0)
			continue;
		mosix__rlimit__init(out);
		out->has_resource = out->has_soft = out->has_hard = true;
		out->resource = i;
		out->soft = l.rlim_cur;
		out->hard = l.rlim_max;
		p->limit_list[n++] = out;
	}
	p->spec.rlimits = p->limit_list;
	p->spec.n_rlimits = n;
}

static void set_terminal(struct parts *p, const struct user_io *io)
{
	struct winsize w;

	if (!term_exists(&io->term))
		return;
	if (term_size(&io->term, &w)) {
		p->winsize.has_rows = p->winsize.has_cols = true;
		p->winsize.has_xpixel = p->winsize.has_ypixel = true;
		p->winsize.rows = w.ws_row;
		p->winsize.cols = w.ws_col;
		p->winsize.xpixel = w.ws_xpixel;
		p->winsize.ypixel = w.ws_ypixel;
		p->spec.winsize = &p->winsize;
	}
	if (term_modes(&io->term, &p->termios)) {
		/* In cooked mode the user's terminal has already echoed the input. */
		if (io->kind[0] == MOSIX__STDIO_KIND__STDIO_TTY && !user_io_owns_keys(io))
			p->termios.c_lflag &= (tcflag_t) ~(ECHO | ECHOE | ECHOK | ECHONL);
		p->spec.has_termios = true;
		p->spec.termios.data = (uint8_t *)&p->termios;
		p->spec.termios.len = sizeof(p->termios);
	}
}

/* A real-time job would never let its deputy run on the same CPUs, so the deputy leaves them. */
static void set_taskset(Mosix__JobStart *start)
{
	static struct cpu_mask taskset;
	static bool has_taskset;

	has_taskset = has_taskset || cpu_mask_get_taskset(&taskset);
	start->has_taskset = has_taskset;
	start->taskset = (ProtobufCBinaryData){cpu_mask_size(&taskset), taskset.bytes};
	if (has_taskset && scheduling_is_real_time((uint32_t)sched_getscheduler(0)))
		(void)cpu_mask_widen();
}

static void set_inherited(struct parts *p)
{
	mode_t mask = umask(0);

	umask(mask);
	p->spec.has_umask = true;
	p->spec.umask = mask;
	p->spec.has_nice = true;
	p->spec.nice = getpriority(PRIO_PROCESS, 0);
	set_taskset(&p->start);
	p->spec.has_cwd = true;
	p->spec.cwd.data = (uint8_t *)p->cwd;
	p->spec.cwd.len = strlen(p->cwd);
	p->spec.ignored_signals = p->ignored;
	p->spec.n_ignored_signals = list_ignored_signals(p->ignored);
}

/* A job of the queue may start again when we have long gone, so it goes by the name alone. */
static void set_cwd_inode(struct parts *p, const struct run_opts *o)
{
	struct stat st;

	p->spec.has_cwd_inode = !o->queue && !o->restore && stat(".", &st) == 0;
	p->spec.cwd_inode = p->spec.has_cwd_inode ? file_inode(st.st_ino) : 0;
}

static void set_options(struct parts *p, const struct run_opts *o, const struct user_io *io)
{
	const char *slash = strrchr(o->argv[0], '/');

	if (o->program)
		snprintf(p->program, sizeof(p->program), "%s", o->program);
	else
		find_program(o->argv[0], p->program);
	p->spec.has_program = p->program[0];
	p->spec.program.data = (uint8_t *)p->program;
	p->spec.program.len = strlen(p->program);
	p->spec.name = (char *)(o->name ? o->name : slash ? slash + 1 : o->argv[0]);
	p->spec.has_lock = p->spec.has_home_only = p->spec.has_detach = true;
	p->spec.lock = o->lock;
	p->spec.home_only = o->home;
	p->spec.has_resident = p->spec.resident = o->resident || o->scratch;
	p->spec.has_scratch = p->spec.scratch = o->scratch;
	p->spec.detach = o->detach;
	if (o->output) {
		p->spec.has_output = true;
		p->spec.output.data = (uint8_t *)o->output;
		p->spec.output.len = strlen(o->output);
	}
	p->spec.has_err_to_out = true;
	p->spec.err_to_out = io->err_to_out;
	p->spec.stdio = (Mosix__StdioKind *)io->kind;
	p->spec.n_stdio = 3;
	p->spec.has_background = true;
	p->spec.background = io->background;
	p->spec.network = o->network;
	p->start.has_shared_network = p->start.shared_network = o->shared_network;
	p->start.node = (char *)o->node;
	p->start.spec = &p->spec;
}

/* Sets the hints for placement and balancing. Hints that the user did not give are not sent. */
static void set_hints(struct parts *p, const struct run_opts *o, const struct job_nodes *allowed)
{
	p->start.has_best = p->start.best = o->best;
	p->start.has_or_home = p->start.or_home = o->or_home;
	p->start.has_any_cpu = p->start.any_cpu = o->any_cpu || o->on;
	p->spec.allowed = allowed->nodes;
	p->spec.n_allowed = allowed->count;
	p->spec.has_memory_hint = o->memory != 0;
	p->spec.memory_hint = o->memory;
	p->spec.has_cpu_bound = p->spec.cpu_bound = o->cpu_bound;
	p->spec.has_io_bound = p->spec.io_bound = o->io_bound;
	p->spec.has_job_class = o->job_class != 0;
	p->spec.job_class = o->job_class;
}

static void set_checkpoints(struct parts *p, const struct run_opts *o)
{
	p->spec.has_checkpoint_every = p->spec.has_checkpoint_keep = o->checkpoint_every != 0;
	p->spec.checkpoint_every = o->checkpoint_every;
	p->spec.checkpoint_keep = o->keep;
	p->spec.checkpoint_file = (char *)o->checkpoint_file;
	p->spec.has_recover = p->spec.recover = o->recover;
	p->spec.has_roll_back = p->spec.roll_back = o->roll_back;
	p->spec.has_overwrite = p->spec.overwrite = o->overwrite;
	p->spec.has_renumber_files = p->spec.renumber_files = o->renumber_files;
	p->spec.has_keep_files = o->has_keep_files;
	p->spec.keep_files = o->keep_files_bytes;
	p->spec.restore_file = (char *)o->restore;
	if (o->restore_head) {
		p->start.has_restore_head = true;
		p->start.restore_head = o->restore_head->bytes;
		p->start.has_new_home = p->start.new_home = o->new_home;
		p->start.missing_mounts = o->restore_head->fields->spec->home_mounts;
		p->start.n_missing_mounts = o->missing_mounts;
	}
}

static void set_shm(struct parts *p, const struct run_opts *o)
{
	/* A family has it in any case, and a restored job keeps its choice. */
	if (o->own_shm || o->spread || o->automatic || o->restore)
		return;
	p->spec.has_home_shm = p->start.has_prefers_home_shm = p->start.prefers_home_shm = true;
	p->spec.home_shm = o->home_shm || path_is_within(p->cwd, OWN_SHM_USUAL);
}

static void set_queue(struct parts *p, const struct run_opts *o)
{
	p->spec.queue = o->queue;
	p->spec.has_time_limit = o->time_limit != 0;
	p->spec.time_limit = o->time_limit;
	p->spec.on_end = (char *)o->on_end;
	p->start.has_serial = p->start.has_waiting_job = o->queue != NULL;
	p->start.serial = o->serial;
	p->start.waiting_job = o->waiting_job;
	p->start.has_first_input = o->first_input.len > 0;
	p->start.first_input = o->first_input;
	if (o->queue && !o->restore && !o->carries_script)
		script_list_fill(&p->scripts, o->argv);
	p->start.scripts = p->scripts.list;
	p->start.n_scripts = p->scripts.count;
}

/* Sets what ties the job to the caller's other processes: descriptors and process IDs. */
static void set_family(struct parts *p, const struct run_opts *o, const struct user_descriptors *ud)
{
	p->start.descriptors = (Mosix__Descriptor **)ud->list;
	p->start.n_descriptors = ud->count;
	p->spec.home_only |= ud->has_real;
	p->spec.has_wait_all = p->spec.wait_all = o->wait_all;
	p->spec.has_spread = p->spec.spread = o->spread;
	p->spec.send = o->send;
	p->spec.n_send = o->send_count;
	p->spec.has_same_output = p->spec.same_output = o->same_output;
	/* The PID of a mosix-run that exits at once will soon be another process's. */
	p->start.has_pid = p->start.has_parent_pid = !o->detach;
	p->start.pid = (uint32_t)getpid();
	p->start.parent_pid = (uint32_t)getppid();
	p->start.has_own_ipc = p->start.own_ipc = o->own_ipc;
	p->start.has_untethered = p->start.untethered = o->no_tether;
	/* mosixd needs no proposal for such a job, which may wait for long. */
	if (!o->queue || !o->detach)
		p->start.n_pids = pid_ranges_propose(p->pids);
	p->start.pids = p->pid_list;
	for (size_t i = 0; i < p->start.n_pids; i++)
		p->pid_list[i] = &p->pids[i];
}

static void note_if_file(struct parts *p, uint32_t fd)
{
	struct stat st;

	if (p->spec.n_file_fds == STDIO_PIPES_MAX || fstat((int)fd, &st) < 0 ||
	    !S_ISREG(st.st_mode))
		return;
	p->file_fds[p->spec.n_file_fds++] = fd;
	p->file_inodes[p->spec.n_file_inodes++] = st.st_ino;
	if (fcntl((int)fd, F_GETFL) & O_APPEND)
		p->append_fds[p->spec.n_append_fds++] = fd;
}

/* Lists the files that the job does not open itself. */
static void set_file_fds(struct parts *p, const struct user_descriptors *ud)
{
	p->spec.file_fds = p->file_fds;
	p->spec.file_inodes = p->file_inodes;
	p->spec.append_fds = p->append_fds;
	if (!ud->output)
		note_if_file(p, STDOUT_FILENO);
	note_if_file(p, STDERR_FILENO);
	for (size_t i = 0; i < ud->count; i++)
		if (ud->list[i]->number > STDERR_FILENO && !ud->list[i]->has_path &&
		    !ud->list[i]->carried_mode)
			note_if_file(p, ud->list[i]->number);
}

static void set_automatic(struct parts *p, const struct run_automatic *a)
{
	p->spec.has_automatic = p->spec.has_follows_group = p->start.has_rivals = true;
	p->spec.has_blocked_signals = p->spec.has_program_inode = true;
	p->spec.automatic = p->spec.has_exact_streams = p->spec.exact_streams = true;
	p->spec.follows_group = getpgrp() != getpid();
	p->spec.blocked_signals = a->blocked_signals;
	p->spec.program_inode = a->program_inode;
	p->start.rivals = a->rivals;
}

static int start_request_error(int r, struct err *e)
{
	if (r == -EMSGSIZE || r == -ENOBUFS)
		return err_set(e, -E2BIG,
			       "arguments and environment are too long for a job (4 MiB at most)");
	return err_sys(e, r, "cannot ask mosixd to start the job");
}

int job_start_send(struct chan *c, const struct run_opts *o, const struct job_nodes *allowed,
		   const struct user_io *io, const struct user_descriptors *ud, struct err *e)
{
	_cleanup_fd_ int bundle = ud->has_real ? user_descriptors_bundle(ud) : -1;
	_cleanup_free_ ProtobufCBinaryData *argv = NULL;
	_cleanup_free_ ProtobufCBinaryData *envp = NULL;
	struct parts p = {0};
	int r;

	if (ud->has_real && bundle < 0)
		return err_sys(e, bundle, "cannot pass descriptor %d to the job", ud->first_real);
	mosix__job_start__init(&p.start);
	mosix__job_spec__init(&p.spec);
	mosix__win_size__init(&p.winsize);
	if (!getcwd(p.cwd, sizeof(p.cwd)) || p.cwd[0] != '/')
		return err_sys(e, -(errno ? errno : ENOENT),
			       "cannot get the path of the current directory (was it removed?)");
	/* A restored job keeps its own directory. */
	if (o->detach && !o->restore &&
	    (private_folders_refuse(p.cwd, e) < 0 || private_folders_refuse(o->output, e) < 0))
		return -EINVAL;
	r = list_strings(o->argv, &argv, &p.spec.n_argv);
	if (r >= 0)
		r = list_strings(environ, &envp, &p.spec.n_envp);
	if (r < 0)
		return start_request_error(r, e);
	p.spec.argv = argv;
	p.spec.envp = envp;
	set_inherited(&p);
	set_cwd_inode(&p, o);
	set_limits(&p);
	set_terminal(&p, io);
	set_options(&p, o, io);
	set_hints(&p, o, allowed);
	set_checkpoints(&p, o);
	set_shm(&p, o);
	set_queue(&p, o);
	set_family(&p, o, ud);
	if (o->automatic)
		set_automatic(&p, o->automatic);
	if (o->inherits && !o->restore)
		set_file_fds(&p, ud);
	if (!o->detach) {
		const struct hold_threads threads = hold_threads_start();

		p.start.has_hold_thread = p.start.has_brake_thread = true;
		p.start.hold_thread = threads.hold;
		p.start.brake_thread = threads.brake;
	}
	r = msg_send(c, MOSIX__MSG_TYPE__MSG_JOB_START, &p.start.base, bundle);
	return r < 0 ? start_request_error(r, e) : 0;
}
