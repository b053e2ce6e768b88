// SPDX-License-Identifier: GPL-2.0-or-later
// The things that the user can do to jobs and nodes.

/** @import {ClusterNode, Job} from './types.js' */
import {feeds, isPresent, nodeName, nodes} from './cluster.js';
import {ask, report} from './dialogs.js';
import {h} from './dom.js';
import {bytes, duration, withFullStop} from './format.js';
import {run} from './server.js';

/** @type {typeof report} */
async function act(task, action) {
	await report(task, action);
	for (const feed of [feeds.nodes, feeds.jobs, feeds.moves])
		feed.refresh();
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

const SWITCHED = {lock: 'is locked to its node', unlock: 'may move again', freeze: 'is frozen', continue: 'goes on'};

/** @param {keyof SWITCHED} command @param {Job} job */
export const control = (command, {job}) => act(`${command} job ${job}`, async () => {
	await run(command, {job});
	return `Job ${job} ${SWITCHED[command]}.`;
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

/** @param {Job} job */
export async function setPriority({job, priority}) {
	const form = await ask({title: `Priority of job ${job}`, verb: 'Set', body: [
		h('label', {}, 'From -100 to 100',
			h('input', {name: 'priority', type: 'number', min: -100, max: 100, value: priority ?? 0, required: true})),
		h('p', {}, 'Your job with the highest priority goes first, and may park one with a lower priority.'),
	]});

	if (form)
		await act(`change the priority of job ${job}`, async () => {
			await run('priority', {job, ...form});
			return `Job ${job} has priority ${form.priority}.`;
		});
}

/** @param {Job} job */
export async function kill({job, user, command, state}) {
	const isAsleep = ['frozen', 'stopped', 'parked'].includes(state);
	const form = await ask({title: `Kill job ${job} of ${user}?`, verb: 'Kill', destroys: true, body: [
		h('code', {class: 'block'}, command),
		h('p', {}, 'The job loses all work that it has not saved.'),
		h('label', {class: 'choice'}, h('input', {name: 'force', type: 'checkbox', checked: isAsleep}),
			'Do not let it clean up (SIGKILL)'),
		isAsleep && h('p', {}, `A ${state} job may take SIGTERM only when it goes on.`),
	]});

	if (form)
		await act(`kill job ${job}`, async () => {
			await run(form.force ? 'kill' : 'terminate', {job});
			return `Job ${job} has got ${form.force ? 'SIGKILL' : 'SIGTERM'}.`;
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
