// SPDX-License-Identifier: GPL-2.0-or-later
// Draws a job's way through the nodes: one lane for each node, and a bar for each stay.

/** @import {AnyJob, Move} from '../types.js' */
import {nodeName} from '../cluster.js';
import {h} from '../dom.js';
import {duration, share, time} from '../format.js';
import {nowMs} from '../server.js';

const MOVES_KEPT = 64; // see daemon/home/ways.c

/** @param {AnyJob & {start_node?: number, ended?: number}} job @param {Move[]} moves */
export function timeLine(job, moves) {
	const isWhole = moves.length < MOVES_KEPT && moves.length >= job.moves;
	const firstNode = moves.length ? moves[0].from || job.start_node : job.node;
	const arrivals = [...isWhole && firstNode ? [{to: firstNode, at_ms: job.started * 1000}] : [], ...moves];

	if (!arrivals.length)
		return h('p', {}, job.moves ? 'Its home does not know the moves.' : 'The job has not run.');
	const beginMs = arrivals[0].at_ms;
	const endMs = Math.max(job.ended ? job.ended * 1000 : nowMs(), arrivals[arrivals.length - 1].at_ms + 1);
	const stays = arrivals.map(({to, at_ms}, i) => ({to, at_ms, ms: (arrivals[i + 1]?.at_ms ?? endMs) - at_ms}));

	return h('div', {class: 'lanes'},
		[...Map.groupBy(stays, stay => stay.to)].flatMap(([node, own]) => [
			h('b', {}, nodeName(node) || 'disk'),
			h('div', {class: `lane ${node ? 'busy' : 'warn'}`}, own.map(({at_ms, ms}) => h('span', {
				title: `From ${time(at_ms / 1000)}, for ${duration(ms / 1000)}`,
				style: `left: ${share(at_ms - beginMs, endMs - beginMs)}; width: ${share(ms, endMs - beginMs)}`,
			}))),
		]),
		h('p', {class: 'axis'},
			h('span', {}, time(beginMs / 1000), !isWhole && ', after earlier moves'),
			h('span', {}, job.ended ? time(job.ended) : 'now')));
}
