/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy of an automatic child (doc/families.md) keeps the place of that process among its
 * relatives: it is in the same process group, and it ends when that process ends.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/fd.h"

bool deputy_family_holds(const struct deputy *d, const struct link_frame *f)
{
	return f->kind == LINK_FLUSH && d->outputs[f->arg] && !endpoint_is_closed(d->ep, f->arg) &&
	       endpoint_delivered_total(d->ep, f->arg) < le_get64(f->data);
}

static void lead(struct deputy *d, bool session)
{
	group_witness_stop(&d->witness);
	if (session)
		(void)setsid();
	else
		(void)setpgid(0, 0);
	group_witness_start(&d->witness);
}

void deputy_family_obey(struct deputy *d, const struct link_frame *f)
{
	if (f->kind == LINK_LEADS)
		lead(d, f->arg);
	else if (f->kind == LINK_WANT && f->arg == LINK_TTY_IN)
		d->leaves_keys = false;
	else if (f->kind == LINK_WANT)
		deputy_input_want(d, f->arg, le_get64(f->data),
				  le_get32(f->data + sizeof(uint64_t)));
}

/* The job signals its own processes, so we must not forward our copy of the signal. */
int deputy_family_kill_group(struct deputy *d, int sig)
{
	sigset_t one, before;
	int error;

	if (!sig)
		return 0;
	sigemptyset(&one);
	sigaddset(&one, sig);
	sigprocmask(SIG_BLOCK, &one, &before);
	error = kill(0, sig) < 0 ? errno : 0;
	(void)sigtimedwait(&one, NULL, &(struct timespec){0});
	sigprocmask(SIG_SETMASK, &before, NULL);
	(void)group_witness_saw(&d->witness, sig);
	return error;
}

/* If we cannot fork, our parent waits for the orphans too. */
void deputy_family_hand_over(struct deputy *d, int status)
{
	int ends[2];
	pid_t heir;
	char byte;

	if (d->is_heir || d->ended || pipe2(ends, O_CLOEXEC) < 0)
		return;
	term_set_cooked(&d->io.term);
	d->leaves_keys = true;
	group_witness_stop(&d->witness);
	heir = fork();
	if (heir == 0) {
		close(ends[0]);
		d->is_heir = true;
		d->predecessor = ends[1];
		deputy_daemon_hang_up(d);
		group_witness_start(&d->witness);
		deputy_daemon_redial(d);
		return;
	}
	close(ends[1]);
	/* Home would kill the job if we ended before it knows the heir. */
	(void)fd_read_full(ends[0], &byte, 1);
	close(ends[0]);
	if (heir < 0)
		return;
	deputy_input_give_back(d);
	_exit(deputy_end(&(struct deputy_end){WEXITSTATUS(status),
					      WIFSIGNALED(status) ? WTERMSIG(status) : 0}));
}
