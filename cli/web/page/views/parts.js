// SPDX-License-Identifier: GPL-2.0-or-later
// Small pieces that several views use.

/** @import {Child} from '../dom.js' */
/** @import {ClusterNode, Move} from '../types.js' */
import {isDraining, nodeName, outage} from '../cluster.js';
import {h} from '../dom.js';
import {bytes, duration, share, time, withFullStop} from '../format.js';

const TONES = new Map(Object.entries({
	good: ['alive', 'running', 'done'],
	busy: ['moving', 'starting'],
	warn: ['suspect', 'unlinked', 'draining', 'frozen', 'stopped', 'parked'],
	bad: ['dead', 'unreachable', 'stalled', 'killed', 'lost', 'timeout', 'signal', 'exit'],
}).flatMap(([tone, states]) => states.map(state => [state, tone])));

/** Returns the class that colours a state, by its first word. @param {string} state */
export const toneOf = state => TONES.get(state.split(/[ ,]/)[0]) ?? 'idle';
/** @param {string} state */
export const pill = state => h('span', {class: `pill dot ${toneOf(state)}`}, state);
/** @param {ClusterNode} node */
export const nodePill = node => pill(node.state === 'alive' && isDraining(node) ? 'draining' : node.state);
/** @param {string} id @param {string} text */
export const jobLink = (id, text = id) => h('a', {href: `#job/${id}`}, text);
/** @param {Child[]} text */
export const empty = (...text) => h('p', {class: 'empty'}, text);

/** @param {string} title @param {(Child | Child[])[]} content */
export const card = (title, ...content) =>
	h('section', {class: 'card', 'aria-label': title}, h('h2', {}, title), ...content);

/** @param {string} tone @param {string} title @param {string} text */
export const banner = (tone, title, text) => h('p', {class: `banner ${tone}`}, h('strong', {}, title), ' ', text);

/** Says why the feed's list is old or incomplete, if it is.
 * @param {string} things @param {import('../feed.js').Feed<'jobs' | 'ended' | 'moves' | 'way'>} feed */
export function feedBanner(things, feed) {
	const missing = feed.read()?.missing ?? [];
	const others = missing.length > 1 ? ` and ${missing.length - 1} more` : '';

	if (outage())
		return null;
	if (feed.problem || feed.isLate)
		return banner('warn', `The ${things} are out of date.`, withFullStop(feed.problem || 'A node is slow to answer'));
	return missing.length > 0 &&
		banner('warn', `The ${things} of ${nodeName(missing[0].node)}${others} are missing:`, withFullStop(missing[0].text));
}

/** @param {string} label @param {string} text @param {number} value @param {number} max @param {string} tone */
export const meter = (label, text, value, max, tone) =>
	h('div', {class: `meter ${tone}`}, h('span', {}, label), h('b', {}, text),
		h('div', {class: 'bar', style: `--share: ${share(value, max)}`}));

/** Lists the newest move first. @param {Move[]} moves @param {boolean} namesJobs */
export const moveList = (moves, namesJobs) => h('ol', {class: 'moves'}, moves.toReversed().map(move =>
	h('li', {key: `${move.job} ${move.at_ms}`},
		h('div', {},
			namesJobs && jobLink(move.job, move.name || move.job),
			h('b', {}, `${nodeName(move.from) || 'disk'} → ${nodeName(move.to) || 'disk'}`),
			h('time', {}, time(move.at_ms / 1000))),
		h('p', {}, withFullStop(move.text)),
		move.downtime_usec !== null &&
			h('p', {}, 'Stopped for ', h('b', {}, duration(move.downtime_usec / 1e6)), ` · ${bytes(move.bytes ?? 0)} sent`))));
