/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers the agent-check of HAProxy at [network] agent_check. A client may send one line, "node
 * NODE" or "job JOB"; without one it asks about this node. The answer is one line in HAProxy's
 * words. See mosixd.conf(5).
 */
#include <errno.h>
#include <stdio.h>
#include <utlist.h>

#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/number.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/acceptor.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/network/network_priv.h"
#include "policy/balance/share.h"

#define ASKERS_MAX 64
#define QUESTION_SECONDS 0.2 /* HAProxy sends its line at once, if it has one */
#define QUESTION_MAX 127
#define ANSWER_MAX 64

struct agent_check {
	struct mosixd *d;
	struct sockaddr_in at;
	struct acceptor acceptor;
	struct asker *askers; /* the oldest first */
	unsigned int count;
};

struct asker {
	struct agent_check *agent;
	struct ev_io io;
	struct ev_timer deadline;
	char question[QUESTION_MAX + 1];
	size_t len;
	struct asker *prev, *next;
};

/*
 * Never answer "ready", "drain" or "maint": they set the administrative state, and so cancel what
 * HAProxy's administrator has set. A server of weight 0 gets no new clients either.
 */
static void write_weight(char *answer, uint32_t weight)
{
	snprintf(answer, ANSWER_MAX, "up %u%%\n", weight);
}

static void describe_node(const struct node *n, char *answer)
{
	struct node_facts facts;

	if (!balancer_node_facts(n, &facts))
		strcpy(answer, n ? "down #unreachable\n" : "down #no such node\n");
	else if (facts.flags & NODE_DRAINING)
		write_weight(answer, 0);
	else
		write_weight(answer, share_weight(&facts, 1, 0));
}

/* True if @text is the job's number, its name, or a TCP port that it publishes (":PORT"). */
static bool is_named(const struct job *j, const char *text)
{
	const Mosix__JobNetwork *n = j->spec->network;
	uint64_t id;

	if (job_has_ended(j))
		return false;
	for (size_t i = 0; text[0] == ':' && n && i < n->n_ports; i++)
		if (!n->ports[i]->udp && n->ports[i]->host_port == number_after(text, ":", 10))
			return true;
	return jobid_parse(text, &id) == 0 ? j->id == id : !strcmp(j->spec->name, text);
}

/* Several jobs count together. Only the user of the oldest counts: anyone can choose any name. */
static void describe_job(struct mosixd *d, const char *text, char *answer)
{
	const struct job *oldest = NULL;
	uint32_t sum = 0;

	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		if (is_named(j, text) && (!oldest || j->id < oldest->id))
			oldest = j;
	for (const struct job *j = jobs_first(d); oldest && j; j = j->hh.next)
		if (is_named(j, text) && j->spec->uid == oldest->spec->uid)
			sum += replica_weight(j);
	if (oldest)
		write_weight(answer, sum);
	else
		strcpy(answer, "down #no such job\n");
}

static void answer_question(struct mosixd *d, const char *question, char *answer)
{
	char kind[8], name[QUESTION_MAX + 1];
	const int words = sscanf(question, "%7s %127[^\r\n]", kind, name);

	if (words < 1)
		describe_node(nodes_find(d, d->config.self), answer);
	else if (words == 2 && !strcasecmp(kind, "node"))
		describe_node(nodes_find_text(d, name), answer);
	else if (words == 2 && !strcasecmp(kind, "job"))
		describe_job(d, name, answer);
	else
		strcpy(answer, "down #send node NODE or job JOB\n");
}

/* ------------------------------------------------------------------ connections */

static void asker_free(struct asker *a)
{
	struct agent_check *agent = a->agent;

	ev_io_stop(agent->d->loop, &a->io);
	ev_timer_stop(agent->d->loop, &a->deadline);
	fd_close(a->io.fd);
	DL_DELETE(agent->askers, a);
	agent->count--;
	free(a);
}

static void asker_finish(struct asker *a)
{
	char answer[ANSWER_MAX];

	answer_question(a->agent->d, a->question, answer);
	(void)send(a->io.fd, answer, strlen(answer), MSG_NOSIGNAL | MSG_DONTWAIT);
	asker_free(a);
}

static void asker_on_input(struct ev_loop *loop, struct ev_io *io, int revents)
{
	struct asker *a = io->data;
	const ssize_t n = recv(io->fd, a->question + a->len, QUESTION_MAX - a->len, MSG_DONTWAIT);

	if (n < 0 && errno == EAGAIN)
		return;
	a->len += n > 0 ? (size_t)n : 0;
	if (n <= 0 || a->len == QUESTION_MAX || strchr(a->question, '\n'))
		asker_finish(a);
}

static void asker_on_deadline(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	asker_finish(t->data);
}

static void on_accepted(void *arg, int fd, struct in_addr from)
{
	struct asker *a = calloc(1, sizeof(*a));
	struct agent_check *agent = arg;

	if (!a) {
		fd_close(fd);
		return;
	}
	if (agent->count == ASKERS_MAX)
		asker_free(agent->askers);
	a->agent = agent;
	reader_start(agent->d->loop, &a->io, asker_on_input, a, fd);
	timer_start(agent->d->loop, &a->deadline, asker_on_deadline, a, QUESTION_SECONDS, 0.0);
	DL_APPEND(agent->askers, a);
	agent->count++;
}

void agent_check_free(struct mosixd *d)
{
	struct agent_check *agent = d->network->agent;

	if (!agent)
		return;
	while (agent->askers)
		asker_free(agent->askers);
	acceptor_close(&agent->acceptor, d->loop);
	free(agent);
	d->network->agent = NULL;
}

void agent_check_listen(struct mosixd *d)
{
	struct sockaddr_in at = d->config.conf.agent_listen;
	struct agent_check *agent = d->network->agent;
	int fd;

	if (agent && !memcmp(&agent->at, &at, sizeof(at)))
		return;
	agent_check_free(d);
	if (!at.sin_port)
		return;
	agent = calloc(1, sizeof(*agent));
	fd = agent ? tcp_listen(&at, SOMAXCONN) : -ENOMEM;
	if (!agent || fd < 0) {
		log_err("Cannot answer agent checks on %s:%u: %s; [network] agent_check in "
			"mosixd.conf must be an address of this node with a free port",
			inet_ntoa(at.sin_addr), ntohs(at.sin_port), strerror(-fd));
		free(agent);
		return;
	}
	agent->d = d;
	agent->at = at;
	acceptor_start(&agent->acceptor, d->loop, fd, on_accepted, agent);
	d->network->agent = agent;
}
