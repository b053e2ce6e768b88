/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-deputy in the place of a process that a split has taken away (job/watcher/deputy_call.h).
 */
#ifndef MOSIX_CLI_DEPUTY_AFTER_SPLIT_H
#define MOSIX_CLI_DEPUTY_AFTER_SPLIT_H

#include "cli/run/deputy.h"

/* Serves that job until it ends. */
struct deputy_end after_split_run(void);
/* The same for a descendant of that process; see cli/run/family/proxy.h. @deputy is a PID. */
void after_split_run_proxy(const char *deputy);

#endif
