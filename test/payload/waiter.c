/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * waiter SIGNAL...: catches the signals with these numbers, and prints the name of each that comes.
 * Waits in poll(), and prints "woken" if that returns. A second thread blocks all signals.
 */
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOUR_MS 3600000

static void say(const char *word)
{
	char line[32], *end = stpcpy(stpcpy(line, word), "\n");

	if (write(STDOUT_FILENO, line, (size_t)(end - line)) < 0)
		_exit(1);
}

static void on_signal(int number)
{
	const char *name = sigabbrev_np(number);

	say(name ? name : "RT");
}

static void *rest(void *unused)
{
	for (;;)
		pause();
	return NULL;
}

int main(int argc, char **argv)
{
	struct sigaction action = {.sa_handler = on_signal};
	pthread_t thread;
	sigset_t usual;

	sigfillset(&action.sa_mask);
	sigprocmask(SIG_SETMASK, &action.sa_mask, &usual);
	if (pthread_create(&thread, NULL, rest, NULL) != 0)
		return 1;
	sigprocmask(SIG_SETMASK, &usual, NULL);
	for (int i = 1; i < argc; i++)
		sigaction((int)strtol(argv[i], NULL, 10), &action, NULL);
	for (;; say("woken"))
		poll(NULL, 0, HOUR_MS);
}
