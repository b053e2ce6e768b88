/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the commands that the page of mosixctl web may ask for. Each is a fixed command line of
 * mosixctl, to which the page adds only operands. So the page sees the JSON of the manual, gets the
 * same refusals as its user, and costs nothing while it is closed.
 */
#ifndef MOSIX_CLI_WEB_COMMANDS_H
#define MOSIX_CLI_WEB_COMMANDS_H

#define WEB_OPTIONS_MAX 6
#define WEB_OPERANDS_MAX 2

struct web_command {
	const char *name;
	const char *options[WEB_OPTIONS_MAX];
	const char *operands[WEB_OPERANDS_MAX]; /* their names in the request's query */
};

struct web_output {
	int fd; /* a file with the standard output, a form feed, and the standard error */
	bool has_failed;
};

const struct web_command *web_command_find(const char *name);
/*
 * Runs the program @mosixctl with a value for each operand of @c. Ends it if the socket @client
 * closes; mosixd still completes a move that it has begun. Returns 0 or a negative errno. Several
 * threads may call this at once.
 */
int web_command_run(const char *mosixctl, const struct web_command *c,
		    const char *const values[WEB_OPERANDS_MAX], int client, struct web_output *ret);

#endif
