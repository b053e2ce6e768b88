/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Processes that wait for one timer after another, until the file "end" exists. Each uses one kind:
 * setitimer(), or timer_create() for the process or for the thread. A lost signal hangs the job,
 * and a second one fails it.
 */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PROCESSES 18

static int wait_for_timers(int kind, unsigned int seed)
{
	struct sigevent how = {.sigev_notify = kind == 1 ? SIGEV_SIGNAL : SIGEV_THREAD_ID,
			       .sigev_signo = kind ? SIGRTMIN : SIGALRM};
	sigset_t set;
	timer_t timer = NULL;

	how._sigev_un._tid = (pid_t)syscall(SYS_gettid);
	sigemptyset(&set);
	sigaddset(&set, how.sigev_signo);
	sigprocmask(SIG_BLOCK, &set, NULL);
	if (kind && timer_create(CLOCK_MONOTONIC, &how, &timer) < 0)
		return 1;
	while (access("end", F_OK) != 0) {
		const long usec = 1 + rand_r(&seed) % 400000;

		if (kind)
			timer_settime(timer, 0,
				      &(struct itimerspec){.it_value.tv_nsec = usec * 1000}, NULL);
		else
			setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = usec}, NULL);
		while (sigwaitinfo(&set, NULL) < 0)
			;
		if (sigtimedwait(&set, NULL, &(struct timespec){0}) > 0)
			return 1;
	}
	return 0;
}

/* criu cannot restore a timer that signals the first thread by its ID. */
static void *wait_in_thread(void *seed)
{
	exit(wait_for_timers(2, *(unsigned int *)seed));
}

static void on_alarm(int signal)
{
}

/* Each signal must end a call that would never end otherwise. */
static int get_interrupted(int reads, unsigned int seed)
{
	int fds[2];
	char byte;

	if (pipe(fds) < 0 ||
	    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL) < 0)
		return 1;
	while (access("end", F_OK) != 0) {
		setitimer(ITIMER_REAL,
			  &(struct itimerval){.it_value.tv_usec = 300000 + rand_r(&seed) % 600000},
			  NULL);
		if ((reads ? read(fds[0], &byte, 1) : pause()) != -1)
			return 1;
	}
	return 0;
}

static int run_child(unsigned int number)
{
	pthread_t thread;

	if (number < 2)
		return get_interrupted((int)number, number);
	if (number % 3 < 2)
		return wait_for_timers((int)(number % 3), number);
	return pthread_create(&thread, NULL, wait_in_thread, &number) || pthread_join(thread, NULL);
}

int main(void)
{
	int status, failed = 0;

	for (int i = 0; i < PROCESSES; i++) {
		if (fork() == 0)
			return run_child((unsigned int)i);
	}
	puts("waiting");
	fflush(stdout);
	while (wait(&status) > 0)
		failed |= status != 0;
	return failed;
}
