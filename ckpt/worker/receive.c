/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drives the image connection in the destination's worker: completes the handshake, reserves
 * memory, receives the stream and reports progress to the guest.
 */
#include <errno.h>
#include <poll.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/worker/destination.h"
#include "ckpt/worker/mapped_files.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/net/message.h"

#define PROGRESS_STEP (32u << 20)
#define PROGRESS_MS 5000
/* A smaller job is copied as fast as it inherits its memory. */
#define POOL_BYTES_MIN ((uint64_t)TEST_NUMBER("ckpt/pool-kib", 4096) << 10)

static int answer_ok(struct destination *d)
{
	int r = xfer_write_end(d->net, NULL, WORKER_STALL_MS);

	return r < 0 ? err_sys(&d->err, r, "The image connection broke") : 0;
}

static int images_complete(struct destination *d)
{
	d->reservation = reservation_free(d->reservation);
	d->images_complete = true;
	steps_add(&d->w->steps, "received");
	d->net_events = 0;
	FAIL_POINT("ckpt/received");
	/* The source may vote while the job is restored here. */
	return answer_ok(d);
}

static int tell_received_bytes(struct destination *d)
{
	uint64_t bytes = xfer_receiver_bytes(d->receiver) + page_store_bytes(d->pages);

	/* Report after a time as well: on a slow network the move would otherwise time out. */
	if (bytes == d->reported_bytes || (bytes - d->reported_bytes < PROGRESS_STEP &&
					   clock_ms() - d->reported_ms < PROGRESS_MS))
		return 0;
	d->reported_bytes = bytes;
	d->reported_ms = clock_ms();
	return worker_tell(d->w, ENGINE_PROGRESS, bytes, 0);
}

/* Without a pool, all pages wait in files and are copied into the restored processes. */
static int create_pool(struct destination *d, uint64_t bytes)
{
	int r;

	if (bytes < POOL_BYTES_MIN || page_store_bytes(d->pages))
		return 0;
	r = page_pool_new(&d->pool, criu_fd(d->criu), criu_pid(d->criu), bytes);
	if (r == 0)
		page_store_use_pool(d->pages, d->pool);
	if (r == 0 || r == -ENOTSUP)
		return 0;
	return err_sys(&d->err, r, "cannot prepare criu for the job's memory");
}

static int reserve_memory(struct destination *d)
{
	int r;

	job_clocks_note(&d->clocks, CLOCKS_AT_NEED);
	r = reservation_new(&d->reservation, RESERVATION_FILE, xfer_receiver_need(d->receiver),
			    images_memory_budget(), &d->err);
	if (r == 0)
		r = create_pool(d, xfer_receiver_need(d->receiver));
	if (r < 0)
		return r;
	FAIL_POINT("ckpt/reserved");
	return answer_ok(d);
}

static int fetch_programs(struct destination *d)
{
	size_t len;
	const uint8_t *list = xfer_receiver_blob(d->receiver, XFER_MAPPED, &len);
	_cleanup_(msg_freep) Worker__MappedFiles *files =
		msg_unpack(&worker__mapped_files__descriptor, list, len);
	const int r = files && d->view ? mapped_files_fetch(files, d->view) : 0;

	if (r < 0)
		return err_sys(&d->err, r, "Cannot fetch the job's programs");
	steps_add(&d->w->steps, "programs fetched");
	return answer_ok(d);
}

static int confirm_pages(struct destination *d)
{
	FAIL_POINT("ckpt/caught-up");
	return answer_ok(d);
}

static int pass_state_on(struct destination *d)
{
	size_t len;
	const uint8_t *state = xfer_receiver_blob(d->receiver, XFER_STATE, &len);

	job_clocks_note(&d->clocks, CLOCKS_AT_STATE);
	return worker_tell_state(d->w, state, len);
}

static int receive_stream(struct destination *d)
{
	int r;

	do {
		r = xfer_receiver_pump(d->receiver, &d->err);
		if (d->reservation)
			reservation_shrink(d->reservation, page_store_used(d->pages));
		if (r == 0)
			return tell_received_bytes(d);
		if (r == XFER_GOT_ALL)
			return images_complete(d);
		if (r == XFER_GOT_NEED)
			r = reserve_memory(d);
		else if (r == XFER_GOT_MAPPED)
			r = fetch_programs(d);
		else if (r == XFER_GOT_PROGRESS)
			r = tell_received_bytes(d);
		else if (r == XFER_GOT_SYNC)
			r = confirm_pages(d);
		else if (r == XFER_GOT_STATE)
			r = pass_state_on(d);
	} while (r >= 0);
	return r;
}

int destination_on_net(struct destination *d)
{
	int r;

	if (!d->handshake_done) {
		r = stream_handshake(d->net);
		if (r > 0) {
			d->net_events = r == STREAM_E_WANT_READ ? POLLIN : POLLOUT;
			return 0;
		}
		if (r < 0)
			return err_sys(&d->err, r, "The image connection was refused");
		d->handshake_done = true;
		steps_add(&d->w->steps, "connected");
		d->net_events = POLLIN;
	}
	return receive_stream(d);
}
