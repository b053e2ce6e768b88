/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells which watches of regular files a restore may leave out of an epoll instance. */
#ifndef MOSIX_CKPT_PRELOAD_RESTORE_FILE_WATCHES_H
#define MOSIX_CKPT_PRELOAD_RESTORE_FILE_WATCHES_H

#include <stdint.h>
#include <sys/epoll.h>

/* A file is always ready, so it has no edge after the first. A one-shot watch is armed again. */
static inline bool file_watch_reports_once(uint32_t events)
{
	return (events & (EPOLLET | EPOLLONESHOT)) == EPOLLET;
}

#endif
