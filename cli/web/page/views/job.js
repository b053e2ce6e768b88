// SPDX-License-Identifier: GPL-2.0-or-later
// The page of one job: its actions, its way through the nodes, the reasons for its place, and all its fields.

/** @import {AnyJob, Job} from '../types.js' */
/** @import {Field} from './fields.js' */
import {checkpoint, control, kill, move, setPriority} from '../actions.js';
import {feeds, findJob, jobs} from '../cluster.js';
import {h} from '../dom.js';
import {Feed} from '../feed.js';
import {bytes, withFullStop} from '../format.js';
import {explanation} from './explanation.js';
import {ENDED_FIELDS, JOB_FIELDS, resultOf, stateOf} from './fields.js';
import {card, empty, feedBanner, jobLink, moveList, pill} from './parts.js';
import {timeLine} from './time_line.js';

const RELATIVES_LISTED = 100;

/** @param {string} job */
const follow = job => ({
	job,
	stage: '',
	way: new Feed('way', 10000, {job}),
	explain: new Feed('explain', 10000, {job}),
	logs: new Feed('logs', 3000, {job}),
	ended: new Feed('ended', Infinity),
});
let followed = follow('');

/** Returns the job's feeds, and refreshes them whenever the job has changed. @param {string} id */
function feedsOf(id) {
	const job = findJob(id);
	const stage = job ? `${job.node} ${job.moves} ${stateOf(job)} ${job.priority}` : 'ended';

	if (followed.job !== id)
		followed = follow(id);
	if (followed.stage !== stage)
		for (const feed of [followed.way, followed.explain, followed.logs, followed.ended])
			feed.refresh();
	followed.stage = stage;
	return followed;
}

/** @param {Job} job */
function buttons(job) {
	const hasStarted = job.state !== 'waiting', root = findJob(job.parent ?? '');

	return h('div', {class: 'buttons'},
		hasStarted && h('button', {class: 'solid', onclick: () => move(job)}, 'Move…'),
		hasStarted && h('button', {onclick: () => control(job.lock ? 'unlock' : 'lock', job)}, job.lock ? 'Unlock' : 'Lock'),
		root?.frozen ? h('button', {onclick: () => control('continue', root)}, 'Continue its root') :
			h('button', {onclick: () => control(job.frozen ? 'continue' : 'freeze', job)}, job.frozen ? 'Continue' : 'Freeze'),
		hasStarted && h('button', {onclick: () => checkpoint(job)}, 'Checkpoint…'),
		job.priority !== null && h('button', {onclick: () => setPriority(job)}, 'Priority…'),
		h('button', {class: 'bad', onclick: () => kill(job)}, 'Kill…'));
}

/** @template {AnyJob} T @param {T} job @param {Field<T>[]} fields */
const facts = (job, fields) => card('Facts', h('dl', {},
	fields.filter(field => field.text(job) && !['job', 'name', 'state', 'command'].includes(field.name))
		.map(field => h('div', {key: field.name}, h('dt', {}, field.title), h('dd', {}, field.text(job))))));

/** @param {Job} job */
function family(job) {
	/** @param {Job} member */
	const rootOf = member => member.parent ?? member.part_of ?? member.task_of;
	const relatives = jobs().filter(other => rootOf(other) === job.job || other.job === rootOf(job));
	const members = job.tasks ? 'Running tasks' : 'Children';

	return relatives.length > 0 && card(rootOf(job) ? 'Root' : members, h('p', {class: 'buttons'},
		relatives.slice(0, RELATIVES_LISTED).map(other => jobLink(other.job, `${other.name} ${other.job}`))));
}

/** @param {Job} job @param {Feed<'explain'>} feed */
function reasons(job, feed) {
	const explained = feed.read();

	return card(job.node ? 'Why it is here' : 'Why it waits',
		feed.problem ? h('p', {}, withFullStop(feed.problem)) : explained && explanation(explained));
}

/** @param {AnyJob | undefined} job @param {Feed<'way'>} feed */
function wayCard(job, feed) {
	const way = feed.read();
	// A job that the queue has started again has left its earlier moves behind.
	const moves = way?.moves.filter(({at_ms}) => at_ms >= (job?.started ?? 0) * 1000) ?? [];

	return (job || moves.length > 0) && card('Way through the nodes',
		feedBanner('moves', feed), job && way && timeLine(job, moves), moves.length > 0 && moveList(moves, false));
}

/** @param {Feed<'logs'>} feed */
function output(feed) {
	const end = feed.read();

	if (feed.problem || !end)
		return feed.problem && card('Output', h('p', {}, withFullStop(feed.problem)));
	return card('Output',
		h('p', {}, end.file, end.skipped_bytes > 0 && `, without its first ${bytes(end.skipped_bytes)}`),
		h('div', {class: 'output', tabindex: 0}, h('pre', {}, end.text)));
}

/** @param {string} id */
export function jobView(id) {
	const {way, explain, logs, ended: endedJobs} = feedsOf(id);
	const live = findJob(id);
	const ended = live || !feeds.jobs.read() ? undefined : endedJobs.read()?.jobs.find(({job}) => job === id);
	const job = live ?? ended, isWaiting = live?.state === 'waiting';

	if (!job && !(feeds.jobs.read() && endedJobs.read()))
		return [empty(endedJobs.problem || 'Asking the nodes…')];
	if (!job)
		return [empty(`The page does not know job ${id}. It may have ended, or belong to another user.`), wayCard(job, way)];
	return [
		h('div', {class: 'title'},
			h('h2', {}, h('bdi', {}, job.name), ' ', h('small', {}, id)),
			live && pill(stateOf(live)), ended && pill(resultOf(ended)), live && buttons(live)),
		h('code', {class: 'block'}, job.command),
		h('div', {class: 'halves'},
			h('div', {}, isWaiting ? reasons(live, explain) : wayCard(job, way), live && family(live)),
			h('div', {}, live && !isWaiting && reasons(live, explain),
				live && facts(live, JOB_FIELDS), ended && facts(ended, ENDED_FIELDS))),
		!isWaiting && !live?.pid && output(logs),
	];
}
