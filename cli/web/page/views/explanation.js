// SPDX-License-Identifier: GPL-2.0-or-later
// Shows the answer of mosixctl explain, with the costs as bars.

/** @import {Decision, Explanation} from '../types.js' */
import {nodeName} from '../cluster.js';
import {h} from '../dom.js';
import {duration, time, withFullStop} from '../format.js';
import {meter} from './parts.js';

/** @param {Decision} decision */
function costs({from, to, cost_here, cost_there, threshold}) {
	const max = Math.max(cost_here, cost_there, threshold);
	/** @param {number} cost */
	const text = cost => max < 0.01 || max >= 1000 ? cost.toExponential(2) : cost.toFixed(3);
	/** @param {string} label @param {number} cost @param {string} tone */
	const bar = (label, cost, tone) => Number.isFinite(cost) && meter(label, text(cost), cost, max, tone);

	return to > 0 && to !== from && h('div', {class: 'figures costs'},
		bar(`Cost on ${nodeName(from)}`, cost_here, 'busy'),
		bar(`Cost on ${nodeName(to)}`, cost_there, 'memory'),
		threshold > 0 && bar(`A move pays if ${nodeName(from)} costs more than`, threshold, 'idle'));
}

/** @param {Decision} now */
const present = now => h('div', {class: 'decision', key: 'now'},
	h('h3', {}, now.stays ? `Now it stays on ${nodeName(now.from)}` : `Now it would move to ${nodeName(now.to)}`),
	h('p', {}, withFullStop(now.text)),
	costs(now),
	now.move_ms > 0 && h('p', {}, `A move takes about ${duration(now.move_ms / 1000)}, and stops the job for ` +
		`${duration((now.downtime_ms || now.move_ms) / 1000)}.`));

/** @param {Decision} then */
const past = then => h('div', {class: 'decision'},
	h('p', {}, h('b', {}, time(then.at ?? 0)), ' ', withFullStop(then.text)), costs(then));

/** @param {Explanation} explained */
export function explanation({movable, reasons, decisions, waiting, family, checkpoint}) {
	const sentences = new Set([...waiting?.messages ?? [], ...reasons, family, checkpoint]);
	const earlier = decisions.filter(decision => decision.at);

	return [
		!waiting && h('p', {class: `dot ${movable ? 'good' : 'warn'}`}, movable ? 'The job can move.' : 'The job cannot move now.'),
		...[...sentences].map(text => text && h('p', {}, withFullStop(text))),
		...decisions.filter(decision => !decision.at).map(present),
		earlier.length > 0 && h('details', {key: 'earlier'}, h('summary', {}, 'Earlier decisions'), earlier.map(past)),
	];
}
