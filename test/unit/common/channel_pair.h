/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates channels on socket pairs, for test_channel.c. */
#ifndef MOSIX_TEST_UNIT_COMMON_CHANNEL_PAIR_H
#define MOSIX_TEST_UNIT_COMMON_CHANNEL_PAIR_H

#include "common/net/channel.h"
#include "test/unit/harness.h"

#define BODY_MAX (1u << 20)
#define QUEUE_MAX (3u << 20)

/* Two connected channels. */
struct pair {
	struct chan *a, *b;
};

static inline struct chan *make_chan(int fd, uint32_t max_body, size_t max_queue)
{
	struct stream *s = NULL;
	struct chan *c = NULL;

	assert_int_equal(stream_new_plain(&s, fd), 0);
	assert_int_equal(chan_new(&c, s, max_body, max_queue), 0);
	return c;
}

static inline struct pair make_pair(void)
{
	int s[2];

	test_socketpair(s);
	return (struct pair){
		.a = make_chan(s[0], BODY_MAX, QUEUE_MAX),
		.b = make_chan(s[1], BODY_MAX, QUEUE_MAX),
	};
}

static inline void pair_done(struct pair *p)
{
	p->a = chan_free(p->a);
	p->b = chan_free(p->b);
}

/* Returns a channel, and in @ret_peer the raw socket at its other end. */
static inline struct chan *make_victim(int *ret_peer)
{
	int s[2];

	test_socketpair(s);
	*ret_peer = s[1];
	return make_chan(s[0], BODY_MAX, QUEUE_MAX);
}

#endif
