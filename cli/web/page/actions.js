// SPDX-License-Identifier: GPL-2.0-or-later
// The things that the user can do to jobs and nodes.

/** @import {ClusterNode, Job} from './types.js' */
import {feeds, isPresent, jobOrder, nodeName, nodes} from './cluster.js';
import {ask, report} from './dialogs.js';
import {h} from './dom.js';
import {bytes, count, duration, withFullStop} from './format.js';
import {reasonOf, run} from './server.js';

/** @type {typeof report} */
async function act(task, action) {
	await report(task, action);
	for (const feed of [feeds.nodes, feeds.jobs, feeds.moves])
		feed.refresh();
}

/** Returns "job 1.5" or "3 jobs". @param {Job[]} jobs */
const titleOf = jobs => jobs.length === 1 ? `job ${jobs[0].job}` : count(jobs.length, 'job');
/** Returns "Job 1.5 is" or "3 jobs are". @param {Job[]} jobs @param {string} one @param {string} many */
const sentence = (jobs, one, many) => jobs.length === 1 ? `Job ${jobs[0].job} ${one}` : `${titleOf(jobs)} ${many}`;

/** The newest waiting job goes first, so that none starts in the room of another.
 * An array passes the command to its tasks, and a job to its parts.
 * @param {string} command @param {Job[]} jobs @param {Record<string, string>} [operands] */
async function runForEach(command, jobs, operands) {
	const failures = [], chosen = new Set(jobs.map(({job}) => job));
	const leaders = jobs.filter(job => !chosen.has(job.task_of ?? '') && !chosen.has(job.part_of ?? ''));

	for (const {job} of leaders.toSorted((a, b) => Math.sign(a.node) - Math.sign(b.node) || jobOrder(b.job) - jobOrder(a.job)))
		failures.push(...await run(command, {job, ...operands}).then(() => [], error => [reasonOf(error)]));
	if (failures.length)
		throw new Error(jobs.length === 1 ? failures[0] : `It has failed for ${failures.length} of them: ${failures[0]}`);
}

/** @param {string} job @param {number} node */
export const moveTo = (job, node) => act(`move job ${job} to ${nodeName(node)}`, async () => {
	const {downtime_usec, warnings} = await run('migrate', {job, node: String(node)});
	const stop = downtime_usec ? ` It stopped for ${duration(downtime_usec / 1e6)}.` : '';

	return [`Job ${job} is on ${nodeName(node)}.${stop}`, warnings];
});

/** @param {Job} job */
export async function move({job, node}) {
	const options = nodes().filter(n => n.node !== node && isPresent(n)).map(n => h('option', {value: n.node},
		[nodeName(n.node), `load ${(n.load / 100).toFixed(2)}`, `${bytes(n.memory_free_bytes)} free`, ...n.flags].join(', ')));
	const form = await ask({title: `Move job ${job}`, verb: 'Move', body: [
		h('label', {}, 'To node', h('select', {name: 'node', required: true}, options)),
	]});

	if (form)
		await moveTo(job, Number(form.node));
}

const SWITCHED = {
	lock: ['is locked to its node', 'are locked to their nodes'],
	unlock: ['may move again', 'may move again'],
	freeze: ['is frozen', 'are frozen'],
	continue: ['goes on', 'go on'],
};

/** @param {keyof typeof SWITCHED} command @param {Job[]} jobs */
export const control = (command, ...jobs) => act(`${command} ${titleOf(jobs)}`, async () => {
	await runForEach(command, jobs);
	return `${sentence(jobs, SWITCHED[command][0], SWITCHED[command][1])}.`;
});

/** @param {Job} job */
export async function checkpoint({job, cwd, home}) {
	const value = `${cwd.replace(/\/$/, '')}/mosix-${job}.ckpt`;
	const form = await ask({title: `Save job ${job}`, verb: 'Save', body: [
		h('label', {}, `File on ${nodeName(home)}`,
			h('input', {name: 'file', value, required: true, pattern: '/.+', title: 'A path that begins with /'})),
		h('p', {}, 'The job keeps running. This replaces an older checkpoint of the same name.'),
	]});

	if (form)
		await act(`save job ${job}`, async () => {
			const saved = await run('checkpoint', {job, ...form});

			return [`Job ${job} is saved in ${saved.file} (${bytes(saved.bytes)}).`, saved.warnings];
		});
}

/** @param {Job[]} jobs */
export async function setPriority(...jobs) {
	const {priority} = jobs[0];
	const form = await ask({title: `Priority of ${titleOf(jobs)}`, verb: 'Set', body: [
		h('label', {}, 'From -100 to 100',
			h('input', {name: 'priority', type: 'number', min: -100, max: 100, value: priority ?? 0, required: true})),
		h('p', {}, 'Your job with the highest priority goes first, and may park one with a lower priority.'),
	]});

	if (form)
		await act(`change the priority of ${titleOf(jobs)}`, async () => {
			await runForEach('priority', jobs, form);
			return `${sentence(jobs, 'has', 'have')} priority ${form.priority}.`;
		});
}

/** @param {Job[]} jobs */
export async function kill(...jobs) {
	const state = jobs.find(job => ['frozen', 'stopped', 'parked'].includes(job.state))?.state, isAsleep = Boolean(state);
	const users = [...new Set(jobs.map(job => job.user))].join(', ');
	const form = await ask({title: `Kill ${titleOf(jobs)} of ${users}?`, verb: 'Kill', destroys: true, body: [
		jobs.length === 1 && h('code', {class: 'block'}, jobs[0].command),
		h('p', {}, 'A job loses all work that it has not saved.'),
		h('label', {class: 'choice'}, h('input', {name: 'force', type: 'checkbox', checked: isAsleep}),
			'Do not let it clean up (SIGKILL)'),
		isAsleep && h('p', {}, `A ${state} job may take SIGTERM only when it goes on.`),
	]});

	if (form)
		await act(`kill ${titleOf(jobs)}`, async () => {
			await runForEach(form.force ? 'kill' : 'terminate', jobs);
			return `${sentence(jobs, 'has', 'have')} got ${form.force ? 'SIGKILL' : 'SIGTERM'}.`;
		});
}

/** @param {ClusterNode} node */
export async function drain({node}) {
	const name = nodeName(node);
	const form = await ask({title: `Drain ${name}?`, verb: 'Drain', body: [
		h('p', {}, 'All jobs leave the node, and it takes no new ones until you undrain it.'),
		h('p', {}, `Jobs that were started on ${name} still need it, wherever they run. Before you switch it off, `,
			h('code', {}, `mosixctl drain ${node}`), ' lists them.'),
	]});

	if (form)
		await act(`drain ${name}`, async () => {
			const {stays = []} = await run('drain', {node: String(node)});

			return [`${name} is draining.`, stays.map(({job, text}) => `Job ${job} stays: ${withFullStop(text)}`).join('\n')];
		});
}

/** @param {ClusterNode} node */
export const undrain = ({node}) => act(`undrain ${nodeName(node)}`, async () => {
	await run('undrain', {node: String(node)});
	return `${nodeName(node)} takes jobs again.`;
});
