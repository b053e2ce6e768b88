// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster at a glance: charts of the last ten minutes, the nodes, and the latest moves.

/** @import {Child} from '../dom.js' */
/** @import {ClusterNode, Move} from '../types.js' */
import {cached, feeds, isPresent, jobs, nodes, usedBytes} from '../cluster.js';
import {h} from '../dom.js';
import {bytes, count, duration, number} from '../format.js';
import {nowMs} from '../server.js';
import {SPAN_MS, areaChart, barChart} from './charts.js';
import {nodeCards} from './node_cards.js';
import {card, empty, feedBanner, moveList} from './parts.js';

const MIB = 1024 ** 2;
const BARS = 40;
const MOVES_FETCHED = 300; // see cli/web/commands.c
const MOVES_LISTED = 12;

/** @param {(node: ClusterNode) => number} figure */
const total = figure => nodes().filter(isPresent).reduce((sum, node) => sum + figure(node), 0);

/** Adds up series that all end now. @param {(number | null)[][]} series */
function addUp(series) {
	/** @type {(number | null)[]} */
	const sums = Array(Math.max(0, ...series.map(samples => samples.length))).fill(null);

	for (const samples of series)
		samples.forEach((value, i) => {
			const place = sums.length - samples.length + i;

			if (value !== null)
				sums[place] = (sums[place] ?? 0) + value;
		});
	return sums;
}

const clusterHistory = cached((/** @type {ClusterNode[]} */ all) => {
	const known = all.flatMap(node => node.history ?? []);

	return {
		stepMs: known[0]?.step_ms ?? SPAN_MS,
		runnable: addUp(known.map(history => history.runnable)),
		usedMib: addUp(known.map(history => history.memory_used_mib)),
	};
});

/** @param {string} title @param {string} tone @param {string[]} words @param {Child} chart */
const chartCard = (title, tone, [figure, context, remark], chart) => card(title,
	h('p', {class: 'figure'}, h('b', {}, figure), ' ', context),
	h('div', {class: `chart ${tone}`}, chart),
	h('p', {class: 'axis'}, h('span', {}, '10 min ago'), h('span', {}, remark), h('span', {}, 'now')));

/** @param {Move[]} moves */
function movesCard(moves) {
	const barMs = SPAN_MS / BARS, firstBar = Math.floor(nowMs() / barMs) - BARS + 1;
	const recent = moves.filter(move => move.at_ms >= firstBar * barMs);
	const stops = recent.flatMap(move => move.downtime_usec ?? []).sort((a, b) => a - b);
	const counts = Array(BARS).fill(0);

	for (const move of recent)
		counts[Math.min(BARS - 1, Math.floor(move.at_ms / barMs) - firstBar)]++;
	return chartCard('Moves', 'moved', [
		recent.length < MOVES_FETCHED ? number(recent.length) : `${MOVES_FETCHED}+`,
		stops.length ? `with a median stop of ${duration(stops[stops.length >> 1] / 1e6)}` : 'in ten minutes',
		recent.length < MOVES_FETCHED ? '' : `only the last ${MOVES_FETCHED}`,
	], barChart(counts));
}

/** @param {Move[]} moves */
function charts(moves) {
	const {stepMs, runnable, usedMib} = clusterHistory(feeds.history.read()?.nodes ?? []);
	const tasks = total(node => node.runnable), cpus = total(node => node.cpus_usable);
	const used = total(usedBytes), memory = total(node => node.memory_usable_bytes);

	return h('div', {class: 'charts'},
		chartCard('Load', 'busy', [
			count(tasks / 1000, 'busy task'), `on ${count(cpus / 1000, 'CPU')}`,
			`peak ${number(Math.max(tasks, ...runnable.map(Number)) / 1000)}`,
		], areaChart([...runnable, tasks], stepMs, cpus)),
		chartCard('Memory', 'memory', [
			bytes(used), `of ${bytes(memory)}`, `peak ${bytes(Math.max(used / MIB, ...usedMib.map(Number)) * MIB)}`,
		], areaChart([...usedMib, used / MIB], stepMs, memory / MIB)),
		movesCard(moves));
}

export function overview() {
	const moves = feeds.moves.read()?.moves ?? [];
	const up = total(() => 1), down = nodes().length - up;

	return [
		charts(moves),
		h('div', {class: 'overview'},
			h('section', {},
				h('div', {class: 'heading'},
					h('h2', {}, `${count(up, 'node')} up`),
					down > 0 && h('a', {class: 'pill dot bad', href: '#health'}, `${down} down`),
					h('p', {}, jobs().length ? 'Drag a job to move it.' : ['Start a job: ', h('code', {}, 'mosix-run ./job')])),
				nodeCards()),
			h('section', {'aria-label': 'Latest moves'},
				h('div', {class: 'heading'}, h('h2', {}, 'Latest moves')),
				h('div', {class: 'card'},
					feedBanner('moves', feeds.moves),
					moves.length ? moveList(moves.slice(-MOVES_LISTED), true) : empty('No move is known.')))),
	];
}
