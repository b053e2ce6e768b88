/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Home knows by these words that a failure says nothing about the job. */
#ifndef MOSIX_POLICY_HANDOVER_WORDING_H
#define MOSIX_POLICY_HANDOVER_WORDING_H

#define HANDOVER_TOO_SOON "an earlier attempt to move the job here is still being cleaned up"

#endif
