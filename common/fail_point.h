/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fail points let tests inject failures into any program. `r = FAIL_POINT("move/dumped");` is 0 and
 * costs nothing unless the build has -Dfailpoints=true. In such a build, the first word of the file
 * /run/mosix-fail/move.dumped (slashes in the name become dots) selects the action:
 *
 *	kill   removes the file, so that it acts once, and sends SIGKILL to the calling process
 *	stop   removes the file and sends SIGSTOP to the calling process
 *	pause  creates the file NAME.reached and waits until the fail point's file is removed
 *	error  returns -EIO as long as the file exists
 *
 * `TEST_NUMBER("mfs/restless-seconds", 10)` is 10, unless such a build finds an integer in the
 * file. Tests use this to shorten long timeouts.
 */
#ifndef MOSIX_COMMON_FAIL_POINT_H
#define MOSIX_COMMON_FAIL_POINT_H

#define FAIL_DIR "/run/mosix-fail"

int fail_point(const char *name);
unsigned int fail_number(const char *name, unsigned int usual);

#ifdef MOSIX_FAILPOINTS
#define FAIL_POINT(name) fail_point(name)
#define TEST_NUMBER(name, usual) fail_number(name, usual)
#else
#define TEST_NUMBER(name, usual) ((unsigned int)(usual))
static inline int fail_none(void)
{
	return 0;
}
#define FAIL_POINT(name) fail_none()
#endif

#endif
