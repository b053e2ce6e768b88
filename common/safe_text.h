/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes text from users, jobs and peers safe for terminals and logs. */
#ifndef MOSIX_COMMON_SAFE_TEXT_H
#define MOSIX_COMMON_SAFE_TEXT_H

/*
 * Replaces each byte of a control character (C0, DEL or C1) or of invalid UTF-8 by '?', in place.
 * Returns @text.
 */
char *text_make_safe(char *text);

#endif
