/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds error messages from criu's log, with advice for known errors and with the pids that the
 * job sees (see criu_log.h). Only the first error that names a cause counts: the later ones are its
 * consequences.
 */
#include "ckpt/criu/criu_log.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "common/number.h"

#define LINE_MAX_LEN 300

static const struct advice {
	const char *pattern;
	const char *usual;
	/* If it differs: a move can be repeated with new images, but a checkpoint stays as it is.
	 */
	const char *for_checkpoint;
} advices[] = {
	{"Can't lookup mount", "a file is open on a mount that is not the job's: close it", NULL},
	{"Connected TCP socket", "the job has an open TCP connection: close it and try again",
	 NULL},
	{"In-flight connection", "a connection is waiting to be accepted: try again", NULL},
	{"half of stream unix", "the job is connected to a process outside of it", NULL},
	{"name-less external socket", "the job is connected to a process outside of it", NULL},
	{"ghost file", "a deleted file that is still open is too large: close it", NULL},
	{"outside of its pid namespace", "a process belongs to a session outside of the job", NULL},
	{"Unable to freeze cgroup", "a process cannot be frozen: try again later", NULL},
	{"already traced", "a debugger or strace is attached: end it", NULL},
	{"Unable to interrupt", "a debugger or strace is attached: end it", NULL},
	{"anon_inode:", "the job uses a kernel object that cannot move", NULL},
	{"Zombies with threads", "the main thread of a process has exited before the others", NULL},
	{"Zombie thread", "the main thread of a process has exited before the others", NULL},
	{"No space left on device", "there is not enough memory for the images", NULL},
	{"Cannot allocate memory", "there is not enough memory", NULL},
	{"on restore: No such file", "a file in use was renamed or removed meanwhile: try again",
	 "a file that it had open is gone: put it back"},
	{"on restore: Too many levels", "a file in use was replaced by a symbolic link: try again",
	 "a symbolic link has replaced a file: put the file back"},
	{"has bad size", "a file in use changed: it must be the same on every node",
	 "a file that it uses has changed: put the former version back"},
	{"has bad build-ID", "a program or library in use changed: restart the job",
	 "a program or library has changed: put the former version back"},
	{"Address already in use", "a port that the job uses is taken on the other node",
	 "one of its ports is taken: end the program that has it"},
	{"Cannot assign requested address", "the job uses an address that the other node lacks",
	 NULL},
};

/* Errors that name no cause, or that criu also logs on success. */
static const char *const noise[] = {
	"RLIMIT_NOFILE",
	"Dumping FAILED",
	"Restoring FAILED",
	"RPC client reported script error",
};

static bool is_noise(const char *line)
{
	for (size_t i = 0; i < ARRAY_SIZE(noise); i++) {
		if (strstr(line, noise[i]))
			return true;
	}
	return false;
}

static const char *advice_for(const char *text, bool of_checkpoint)
{
	for (const struct advice *a = advices; a < advices + ARRAY_SIZE(advices); a++) {
		if (strstr(text, a->pattern))
			return of_checkpoint && a->for_checkpoint ? a->for_checkpoint : a->usual;
	}
	return NULL;
}

/* criu says "Unaccessible path opened DEVICE:INODE, need DEVICE:INODE". */
static uint32_t find_needed_inode(const char *text)
{
	const char *need = strstr(text, "Unaccessible path") ? strstr(text, "need ") : NULL;

	return need ? (uint32_t)number_after(need, ":", 10) : 0;
}

/*
 * Returns the text of an error line, or NULL for other lines: "(00.01) 12: Error (criu/x.c:9): mnt:
 * text" gives "mnt: text".
 */
static const char *message_of(const char *line)
{
	const char *p = strstr(line, "Error (");

	if (!p)
		return NULL;
	p = strstr(p, "): ");
	return p ? p + 3 : NULL;
}

static void copy_printable(char *to, size_t size, const char *from, size_t len)
{
	size_t n = 0;

	for (size_t i = 0; i < len && n + 1 < size; i++) {
		unsigned char c = (unsigned char)from[i];

		if (c != '\n')
			to[n++] = isprint(c) ? (char)c : '?';
	}
	while (n && (to[n - 1] == ' ' || to[n - 1] == '.'))
		n--;
	to[n] = '\0';
}

static void find_first_error(const char *log, char *ret, size_t size)
{
	char line[LINE_MAX_LEN];

	for (const char *p = log; *p;) {
		const char *end = strchrnul(p, '\n');
		const char *msg;

		copy_printable(line, sizeof(line), p, (size_t)(end - p));
		msg = message_of(line);
		if (msg && !is_noise(msg)) {
			snprintf(ret, size, "%s", msg);
			return;
		}
		p = *end ? end + 1 : end;
	}
}

uint32_t criu_log_to_error(const char *log, const char *errmsg, const char *what,
			   bool of_checkpoint, struct err *e)
{
	char text[LINE_MAX_LEN] = "";
	const char *advice;
	enum cause cause;

	if (log)
		find_first_error(log, text, sizeof(text));
	if (!*text && errmsg && !is_noise(errmsg))
		copy_printable(text, sizeof(text), errmsg, strlen(errmsg));
	advice = advice_for(text, of_checkpoint);
	cause = strstr(text, strerror(EACCES)) ? CAUSE_DENIED : CAUSE_OTHER;
	if (!*text)
		err_set(e, -EIO, "%s and gave no reason.", what);
	else if (advice)
		err_because(e, -EIO, cause, "%s: %s (criu: %s).", what, advice, text);
	else
		err_because(e, -EIO, cause, "%s (criu: %s).", what, text);
	return find_needed_inode(text);
}

void criu_log_translate_pids(struct err *e, pid_t (*inner)(void *arg, pid_t pid), void *arg)
{
	const struct err old = *e;
	const char *p = old.text;
	size_t n = 0;

	while (*p && n + 1 < sizeof(e->text)) {
		size_t digits = strspn(p, "0123456789");
		pid_t pid = digits && digits < 9 ? inner(arg, (pid_t)number_after(p, "", 10)) : 0;
		size_t len = digits ? digits : 1;

		if (pid > 0)
			n += (size_t)snprintf(e->text + n, sizeof(e->text) - n, "%d", (int)pid);
		else
			n += (size_t)snprintf(e->text + n, sizeof(e->text) - n, "%.*s", (int)len,
					      p);
		p += len;
	}
}
