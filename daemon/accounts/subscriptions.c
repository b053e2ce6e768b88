/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the events to which the accounts react (daemon/base/events.h). */
#include "daemon/accounts/accounts.h"
#include "daemon/accounts/meters.h"

const struct subscriptions accounts_subscriptions = {
	.describe_job = meters_describe_job,
	.job_loaded = meters_job_loaded,
	.job_recorded = accounts_job_recorded,
	.job_measured = meters_job_measured,
	.job_ending = meters_job_ending,
	.describe_family_end = meters_describe_family_end,
	.job_ended = accounts_job_ended,
	.parking_changed = meters_parking_changed,
	.job_dropped = meters_job_dropped,
};
