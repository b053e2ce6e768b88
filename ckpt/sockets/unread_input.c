/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Saves and restores the input that waits at the sockets of any job; see unread_input.h. */
#include "ckpt/sockets/unread_input.h"

#include <errno.h>

#include "ckpt/sockets/sockets_priv.h"
#include "common/cleanup.h"

static int read_connection(const struct job_sockets *s, struct job_socket *at, Sockets__Input *to,
			   struct err *e)
{
	const struct job_socket *peer = inner_find_peer(s, at);
	const struct job_sockets one = {.list = at, .count = 1};
	const Sockets__State empty = SOCKETS__STATE__INIT;
	int r;

	if (!peer)
		return ended_read(at, to, e);
	if (!to->options)
		to->options = msg_copy(&empty.base);
	r = to->options ? options_read(&one, to->options) : -ENOMEM;
	return r < 0 ? r : inner_read(at, peer, to, e);
}

static int read_input(const char *cgroup, bool own_network, Sockets__Input *to, struct err *e)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	int r = job_sockets_open_with_unix(&s, cgroup);

	for (struct job_socket *at = s.list; r == 0 && at < s.list + s.count; at++) {
		if (at->family == AF_UNIX)
			r = unix_datagrams_read(&s, at, to, e);
		else if (at->tcp && !at->listens && !own_network)
			r = read_connection(&s, at, to, e);
	}
	return r == 0 && sockets__input__get_packed_size(to) > UNREAD_INPUT_MAX ? -EFBIG : r;
}

int unread_input_save(const char *cgroup, bool own_network, ProtobufCBinaryData *ret, struct err *e)
{
	const Sockets__Input empty = SOCKETS__INPUT__INIT;
	_cleanup_(msg_freep) Sockets__Input *input = msg_copy(&empty.base);
	int r = input ? read_input(cgroup, own_network, input, e) : -ENOMEM;

	if (r == 0)
		r = msg_pack(&input->base, &ret->data, &ret->len);
	if (r == -EFBIG)
		return err_set(e, -ENOTSUP,
			       "More than 1 MiB waits in the job's sockets; try again when it has "
			       "been read.");
	return r == 0 || r == -ENOTSUP ? r : err_sys(e, r, "Cannot read the job's sockets");
}

static Sockets__Input *unpack(const ProtobufCBinaryData *saved)
{
	return msg_unpack(&sockets__input__descriptor, saved->data, saved->len);
}

bool unread_input_has_connections(const ProtobufCBinaryData *saved)
{
	_cleanup_(msg_freep) Sockets__Input *input = saved->len ? unpack(saved) : NULL;

	return input && input->n_ended;
}

int unread_input_restore(const char *cgroup, const ProtobufCBinaryData *saved)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	_cleanup_(msg_freep) Sockets__Input *input = NULL;
	int r, changed = 0;

	if (!saved->len)
		return 0;
	input = unpack(saved);
	r = input ? job_sockets_open_with_unix(&s, cgroup) : -EBADMSG;
	if (r >= 0)
		r = inner_put_back(&s, input);
	if (r >= 0 && input->options)
		options_put_back(&s, input->options);
	for (size_t i = 0; r >= 0 && i < input->n_ended; i++) {
		if (input->ended[i]->has_open_flow)
			continue;
		r = ended_put_back(&s, input->ended[i]);
		changed |= r;
	}
	for (size_t i = 0; r >= 0 && i < input->n_queues; i++) {
		r = unix_datagrams_put_back(&s, input->queues[i]);
		changed |= r;
	}
	return r < 0 ? r : changed;
}
