// SPDX-License-Identifier: GPL-2.0-or-later
// Draws each node as a card with its jobs. The user can drag a job to another card, and a job that has moved flies
// to its new one.

/** @import {ClusterNode, Job} from '../types.js' */
import {drain, moveTo, undrain} from '../actions.js';
import {cached, feeds, findJob, isDraining, isPresent, isRoot, jobsOn, nodeName, nodes, usedBytes} from '../cluster.js';
import {h, redraw} from '../dom.js';
import {bytes, count, duration, number, share} from '../format.js';
import {areaChart} from './charts.js';
import {stateOf} from './fields.js';
import {meter, nodePill, toneOf} from './parts.js';

const ROOMY_NODES_MAX = 24;
const ROOMY_CHIPS = 24, DENSE_CHIPS = 3;
const FLIGHTS_MAX = 20;
const DRAG_TYPE = 'application/x-mosix-job';

let draggedJob = '', targetNode = 0;

/** @param {number} node */
function aimAt(node) {
	if (node !== targetNode)
		redraw();
	targetNode = node;
}

/** @param {Job} job */
const chip = job => h('a', {
	key: job.job,
	class: `chip dot ${toneOf(job.state)}`,
	href: `#job/${job.job}`,
	title: `${job.job} of ${job.user}, ${stateOf(job)}\n${job.command}`,
	'data-job': job.job,
	'data-node': job.node,
	ondragstart: (/** @type {DragEvent} */ event) => {
		// A link would carry its address, and so the token, to wherever it is dropped.
		event.dataTransfer?.clearData();
		event.dataTransfer?.setData(DRAG_TYPE, job.job);
		draggedJob = job.job;
	},
	ondragend: () => {
		draggedJob = '';
		aimAt(0);
	},
}, h('span', {}, job.name), h('small', {}, stateOf(job) === 'running' ? job.job : stateOf(job).replace('running, ', '')));

/** @param {number} node */
function dropHandlers(node) {
	/** @param {DragEvent} event */
	const accept = event => {
		if (!draggedJob || !event.dataTransfer?.types.includes(DRAG_TYPE) || findJob(draggedJob)?.node === node)
			return;
		event.preventDefault();
		aimAt(node);
	};

	return {
		ondragenter: accept,
		ondragover: accept,
		ondragleave: (/** @type {{currentTarget: Node, relatedTarget: Node | null}} */ event) => {
			if (targetNode === node && !event.currentTarget.contains(event.relatedTarget))
				aimAt(0);
		},
		ondrop: (/** @type {DragEvent} */ event) => {
			event.preventDefault();
			aimAt(0);
			if (event.dataTransfer?.getData(DRAG_TYPE) === draggedJob)
				moveTo(draggedJob, node);
		},
	};
}

const sparklines = cached((/** @type {ClusterNode[]} */ all) => new Map(all.map(({node, history, cpus_usable}) =>
	[node, history && areaChart(history.runnable, history.step_ms, cpus_usable)])));

/** @param {ClusterNode} node */
function gpuMeter({gpus = [], gpus_free}) {
	const models = [...new Set(gpus.map(gpu => gpu.model))].join(', ');
	const held = gpus.length - (gpus_free ?? gpus.length);

	return gpus.length > 0 && meter('GPUs', `${gpus_free === null ? '' : `${held} of `}${gpus.length} ${models}`, held, gpus.length, 'busy');
}

/** @param {ClusterNode} node */
function figures(node) {
	const used = usedBytes(node), total = node.memory_usable_bytes;

	if (!isPresent(node))
		return h('p', {}, node.age_ms ? `Last heard ${duration(Math.round(node.age_ms / 1000))} ago.` : 'It does not answer.');
	return h('div', {class: 'figures'},
		h('div', {class: 'spark busy'}, sparklines(feeds.history.read()?.nodes ?? []).get(node.node)),
		meter('Load', `${number(node.runnable / 1000)} on ${count(node.cpus_usable / 1000, 'CPU')}`,
			node.runnable, node.cpus_usable, node.runnable > 1.5 * node.cpus_usable ? 'warn' : 'busy'),
		meter('Memory', `${bytes(used)} of ${bytes(total)}`, used, total, used > 0.9 * total ? 'warn' : 'memory'),
		gpuMeter(node));
}

/** @param {ClusterNode} node @param {number} chipsMax */
function nodeCard(node, chipsMax) {
	const name = nodeName(node.node), here = jobsOn(node.node);
	const href = `#jobs/${encodeURIComponent(`node:${name}`)}`;
	const flags = node.flags.filter(flag => isPresent(node) && !(isDraining(node) && /draining|no guests/.test(flag)));
	const classes = `card node ${isPresent(node) ? '' : 'gone'} ${node.node === targetNode ? 'target' : ''}`;

	return h('article', {key: node.node, class: classes, 'aria-label': name, ...dropHandlers(node.node)},
		h('header', {},
			h('h3', {title: `${name}, ${node.address}`}, name),
			nodePill(node),
			isRoot() && isPresent(node) && h('button', {onclick: () => (isDraining(node) ? undrain : drain)(node)},
				isDraining(node) ? 'Undrain' : 'Drain…')),
		figures(node),
		flags.length > 0 && h('p', {}, flags.join(' · ')),
		node.problem && h('p', {}, node.problem),
		h('div', {class: 'chips'}, here.slice(0, chipsMax).map(chip),
			here.length > chipsMax && h('a', {key: 'more', href}, `${number(here.length - chipsMax)} more`)));
}

/** In a large cluster, a square for each node shows its load or its trouble, and leads to its card.
 * @param {ClusterNode} node @param {number} place */
const square = (node, place) => h('span', {
	class: node.state === 'alive' ? 'busy' : toneOf(node.state),
	style: `--share: ${node.state === 'alive' ? share(node.runnable, node.cpus_usable) : '100%'}`,
	title: `${nodeName(node.node)}: ${node.state}`,
	onclick: () => document.querySelectorAll('.node')[place].scrollIntoView({block: 'center'}),
});

export function nodeCards() {
	const isDense = nodes().length > ROOMY_NODES_MAX;

	return [
		isDense && h('div', {class: 'map', 'aria-hidden': 'true'}, nodes().map(square)),
		h('div', {class: isDense ? 'nodes dense' : 'nodes'},
			nodes().map(node => nodeCard(node, isDense ? DENSE_CHIPS : ROOMY_CHIPS))),
	];
}

/** Calls draw(), and animates the jobs that it puts on another card. @param {() => void} draw */
export function withFlights(draw) {
	const chips = /** @type {HTMLElement[]} */ ([...document.querySelectorAll('.nodes:not(.dense) .chip')]);
	const flights = chips.filter(({dataset}) => findJob(dataset.job ?? '')?.node !== Number(dataset.node))
		.slice(0, matchMedia('(prefers-reduced-motion)').matches ? 0 : FLIGHTS_MAX)
		.map(old => ({job: old.dataset.job, from: old.getBoundingClientRect()}));

	draw();
	for (const {job, from} of flights) {
		const landed = document.querySelector(`.chip[data-job="${job}"]`);
		const to = landed?.getBoundingClientRect() ?? from;

		landed?.animate({translate: [`${from.x - to.x}px ${from.y - to.y}px`, '0 0']}, {duration: 700, easing: 'ease-in-out'});
	}
}
