/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one function of hide_pages.c that does not replace a function of the C library. */
#ifndef MOSIX_CKPT_PRELOAD_HIDE_PAGES_H
#define MOSIX_CKPT_PRELOAD_HIDE_PAGES_H

/* Reads the list of hidden pages now, if there is one. Only root can open it. */
void hide_pages_load(void);

#endif
