/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl invite and join --token: joining without ssh. The inviting node's daemon holds the
 * letter (letter.h) for whoever knows the token. The joining machine fetches it over TLS, with a
 * key that both sides derive from the token.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/channel.h"
#include "common/net/join_token.h"
#include "common/net/message.h"
#include "common/rights/confine.h"
#include "common/system/child.h"

#define VALID_SECONDS 3600
#define ANSWER_MS 10000

/* ------------------------------------------------------------------ the node that invites */

static int deposit_letter(struct ctl *ctl, const char *token, char *text)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_INVITE);
	uint8_t secret[PREAMBLE_TOKEN + KEY_SIZE];
	struct token t;
	struct err e;
	int r;

	r = token_parse(token, &t);
	if (r < 0)
		return ctl_fail(CTL_FAILED, (err_sys(&e, r, "cannot use the token"), &e));
	memcpy(secret, t.id, sizeof(t.id));
	memcpy(secret + sizeof(t.id), t.key, sizeof(t.key));
	q.has_secret = q.has_value = true;
	q.secret = (ProtobufCBinaryData){.len = sizeof(secret), .data = secret};
	q.letter = text;
	q.value = VALID_SECONDS;
	r = ctl_ask(ctl, &q, NULL, NULL, &m);
	explicit_bzero(&t, sizeof(t));
	explicit_bzero(secret, sizeof(secret));
	return r;
}

static int print_token(struct ctl *ctl, const char *token, const struct letter *l)
{
	int address = (int)strcspn(l->seeds, ",");
	json_t *o;

	if (ctl->json) {
		o = json_object();
		json_object_set_new(o, "token", json_string(token));
		json_object_set_new(o, "address", json_stringn(l->seeds, (size_t)address));
		json_object_set_new(o, "seconds", json_integer(VALID_SECONDS));
		return ctl_json_print(o);
	}
	if (ctl->quiet)
		printf("%s\n", token);
	else
		printf("Within an hour, run this as root on the new machine:\n"
		       "    mosixctl join %.*s --token\n"
		       "The command asks for this token, which works once. The first machine to "
		       "use the token gets the cluster key:\n"
		       "    %s\n",
		       address, l->seeds, token);
	return CTL_OK;
}

int token_invite(struct ctl *ctl, const struct letter *l)
{
	json_t *o = letter_to_json(l);
	char *text = json_dumps(o, JSON_COMPACT);
	char token[TOKEN_TEXT];
	struct err e;
	int r;

	json_decref(o);
	r = text ? token_new(token) : -ENOMEM;
	if (r < 0)
		return ctl_fail(CTL_FAILED, (err_sys(&e, r, "cannot make a token"), &e));
	r = deposit_letter(ctl, token, text);
	explicit_bzero(text, strlen(text));
	free(text);
	return r ? r : print_token(ctl, token, l);
}

/* ------------------------------------------------------------------ the machine that joins */

/* Reads the token from standard input, because all users can see command-line arguments. */
static int read_token(struct token *ret, struct err *e)
{
	char line[128] = "";
	int r;

	if (isatty(STDIN_FILENO)) {
		fputs("Token: ", stderr);
		fflush(stderr);
	}
	if (!fgets(line, sizeof(line), stdin))
		return err_set(e, -EINVAL,
			       "a token is needed on standard input: 'mosixctl invite' "
			       "on a node of the cluster prints one");
	r = token_parse(line, ret);
	explicit_bzero(line, sizeof(line));
	if (r == -EINVAL)
		return err_set(e, r,
			       "invalid token: a token has 24 letters and digits, like "
			       "k3f0-9x2m-7bqa-s8de-40tz-w1nc");
	return r < 0 ? err_sys(e, r, "cannot use the token") : 0;
}

/* Resolves [USER@]HOST[:PORT]. USER is ignored. */
static int resolve_host(const char *text, struct sockaddr_in *ret, struct err *e)
{
	const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	const char *at = strrchr(text, '@');
	_cleanup_free_ char *host = strdup(at ? at + 1 : text);
	char *colon = host ? strchr(host, ':') : NULL, usual[8];
	struct addrinfo *list;
	int r;

	if (!host)
		return err_sys(e, -ENOMEM, "cannot look up %s", text);
	snprintf(usual, sizeof(usual), "%d", CONF_PORT);
	if (colon)
		*colon = '\0';
	r = getaddrinfo(host, colon ? colon + 1 : usual, &hints, &list);
	if (r)
		return err_set(e, -ENOENT, "cannot look up %s: %s", host, gai_strerror(r));
	memcpy(ret, list->ai_addr, sizeof(*ret));
	freeaddrinfo(list);
	return 0;
}

int connect_within(const struct sockaddr_in *sin, int timeout_ms)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct pollfd p = {.fd = fd, .events = POLLOUT};
	int error = 0;
	socklen_t len = sizeof(error);

	if (fd < 0)
		return -errno;
	if (connect(fd, (const struct sockaddr *)sin, sizeof(*sin)) < 0 && errno != EINPROGRESS)
		return -errno;
	if (poll(&p, 1, timeout_ms) <= 0)
		return -ETIMEDOUT;
	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0 || error)
		return error ? -error : -errno;
	return steal_fd(&fd);
}

static int send_preamble(int fd, const struct token *t)
{
	struct preamble p = {.kind = PREAMBLE_JOIN};
	uint8_t head[PREAMBLE_SIZE];

	memcpy(p.token, t->id, sizeof(p.token));
	preamble_pack(&p, head);
	return fd_write_full(fd, head, sizeof(head));
}

/* Runs in a child, because the other end may be anybody until the handshake is over. */
static bool copy_letter(int fd, const struct token *t, int to)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	_cleanup_(chan_freep) struct chan *c = NULL;
	struct chan_frame f = {0};
	struct stream *s;

	if (confine_as_helper(0, CALLS_OF_HELPER) == 0 &&
	    stream_new_tls(&s, fd, false, "join", t->key) == 0 &&
	    chan_new(&c, s, CHAN_FRAME_MAX, CLIENT_QUEUE_MAX) == 0 &&
	    chan_recv(c, &f, ANSWER_MS) > 0 && f.type == MOSIX__MSG_TYPE__MSG_REPLY)
		m = msg_unpack(&mosix__reply__descriptor, f.body, f.len);
	return m && m->text && fd_write_full(to, m->text, strlen(m->text)) == 0;
}

static int fetch_letter(int fd, const struct token *t, struct letter *ret, struct err *e)
{
	_cleanup_fd_ int file = memfd_create("letter", MFD_CLOEXEC);
	const pid_t pid = file < 0 ? -errno : child_fork(&(struct child_setup){0}, NULL);
	_cleanup_free_ char *text = NULL;

	if (pid == 0)
		_exit(!copy_letter(fd, t, file));
	fd_close(fd);
	if (pid < 0)
		return err_sys(e, pid, "cannot start a process");
	if (child_wait(pid) == 0 && lseek(file, 0, SEEK_SET) == 0 &&
	    fd_read_all(file, CHAN_FRAME_MAX, &text, NULL) == 0)
		return letter_read(text, ret, e);
	return err_set(e, -EACCES,
		       "the token is not valid on that node: a token works once, within an hour, "
		       "on the node that made it; run 'mosixctl invite' there for a new one");
}

int token_fetch_letter(const char *host, struct letter *ret, struct err *e)
{
	struct sockaddr_in sin;
	struct token t;
	int fd, r;

	r = read_token(&t, e);
	if (r == 0)
		r = resolve_host(host, &sin, e);
	if (r < 0)
		return r;
	fd = connect_within(&sin, ANSWER_MS);
	if (fd < 0)
		return err_sys(e, fd,
			       "cannot reach port %u of %s: open it in the firewall there, for TCP "
			       "and UDP",
			       ntohs(sin.sin_port), host);
	r = send_preamble(fd, &t);
	if (r < 0) {
		fd_close(fd);
		return err_sys(e, r, "cannot talk to %s", host);
	}
	r = fetch_letter(fd, &t, ret, e);
	explicit_bzero(&t, sizeof(t));
	return r;
}
