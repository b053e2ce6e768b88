/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries an error message up to the code that shows it to the user: one sentence that says what
 * failed, on what, and what to do. A function that can explain its failure takes a `struct err *`,
 * which may be NULL.
 */
#ifndef MOSIX_COMMON_ERR_H
#define MOSIX_COMMON_ERR_H

#define ERR_MAX 512

struct err {
	char text[ERR_MAX];
};

/*
 * Sets the message, truncated to ERR_MAX, and returns @r (a negative errno), as in `return
 * err_set(e, -EINVAL, "%s:%u: ...", file, line);`.
 */
int err_set(struct err *e, int r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Like err_set(), and appends ": <strerror(-r)>". */
int err_sys(struct err *e, int r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Prepends "<text>: " to the existing message. Returns @r. */
int err_wrap(struct err *e, int r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

#endif
