// SPDX-License-Identifier: GPL-2.0-or-later
// The three tables of jobs: those on nodes, those in the queue, and those that have ended.

/** @import {Job} from '../types.js' */
import {control, kill, setPriority} from '../actions.js';
import {feeds, jobs, jobsOn, startedJobs, unlistedCount} from '../cluster.js';
import {h} from '../dom.js';
import {count} from '../format.js';
import {ENDED_FIELDS, JOB_FIELDS} from './fields.js';
import {JobTable} from './job_table.js';
import {banner, feedBanner} from './parts.js';

/** A narrow window starts with few columns. @param {string} always @param {string} more */
const columns = (always, more) => innerWidth < 720 ? always : `${always},${more}`;

/** @param {Job[]} chosen */
const actions = chosen => [
	h('button', {onclick: () => control('freeze', ...chosen)}, 'Freeze'),
	h('button', {onclick: () => control('continue', ...chosen)}, 'Continue'),
	chosen.every(job => job.priority !== null) && h('button', {onclick: () => setPriority(...chosen)}, 'Priority…'),
	h('button', {class: 'bad', onclick: () => kill(...chosen)}, 'Kill…'),
];

const started = new JobTable(JOB_FIELDS,
	columns('job,name,node,state', 'user,pcpu,rss,elapsed,cpu,moves,command'), 'job', actions);
const queued = new JobTable(JOB_FIELDS,
	columns('job,name,state,priority', 'why,user,cpus,declared,submitted,after,command'), '-priority', actions);
const ended = new JobTable(ENDED_FIELDS, columns('job,name,state,ended', 'user,node,ran,peak,cpu,moves,command'), '-ended');

/** @param {string} filter */
export const jobsView = filter => started.draw(feeds.jobs.read() && startedJobs(jobs()), filter,
	['No job runs. Start one with ', h('code', {}, 'mosix-run ./job')]);

/** @param {string} filter */
export const queueView = filter => [
	...queued.draw(feeds.jobs.read() && jobsOn(0), filter,
		['No job waits. Queue one with ', h('code', {}, 'mosix-run -q -d ./job')]),
	unlistedCount() > 0 &&
		banner('idle', `The table leaves out ${count(unlistedCount(), 'newer job')}.`, 'mosixctl ps --waiting lists all.'),
];

/** @param {string} filter */
export const endedView = filter => [
	feedBanner('ended jobs', feeds.ended),
	...ended.draw(feeds.ended.read()?.jobs, filter,
		['Jobs of ', h('code', {}, 'mosix-run -d'), ' stay here for a week after their end.']),
];
