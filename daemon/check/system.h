/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes this node's distribution, security modules and GPUs, for "mosixctl check". */
#ifndef MOSIX_DAEMON_CHECK_SYSTEM_H
#define MOSIX_DAEMON_CHECK_SYSTEM_H

#include <jansson.h>

/*
 * Returns an object with those of these strings that the node has:
 *   id, version   ID and VERSION_ID of os-release(5)
 *   selinux       "1" if SELinux enforces its policy, "0" if it is permissive
 *   context       the SELinux context that mosixd passes on to its children
 *   apparmor      likewise the AppArmor profile, such as "unconfined" or "NAME (enforce)"
 * Its list "gpus" has the texts of each struct gpu, and whether the card "lacks_cuda".
 */
json_t *system_json(void);

#endif
