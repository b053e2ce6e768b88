// SPDX-License-Identifier: GPL-2.0-or-later
// Shows the findings of mosixctl check with their remedies, and the state and versions of each node.

/** @import {Finding} from '../types.js' */
import {isPresent, isRoot, nodeName, nodes} from '../cluster.js';
import {h} from '../dom.js';
import {Feed} from '../feed.js';
import {withFullStop} from '../format.js';
import {card, nodePill} from './parts.js';

// The check starts a program on every node, so it repeats only on request.
const check = new Feed('check', Infinity);

/** @param {Finding[]} list @param {string} kind @param {string} tone */
const findings = (list, kind, tone) => list.map(({text, remedy}) => h('div', {class: 'finding'},
	h('span', {class: `pill dot ${tone}`}, kind),
	h('div', {}, h('b', {}, text), remedy && h('p', {}, remedy))));

function checkResult() {
	const result = check.read();

	return [
		h('div', {class: 'buttons'}, h('button', {onclick: () => check.refresh()}, 'Check again'),
			h('p', {role: 'status'}, check.isBusy ? 'Checking all nodes…' : withFullStop(check.problem))),
		result?.problems.length === 0 && h('p', {class: 'dot good'}, h('b', {}, 'The check has found no problem.')),
		...findings(result?.problems ?? [], 'problem', 'bad'),
		...findings(result?.hints ?? [], 'hint', 'warn'),
	];
}

const nodeTable = () => h('section', {class: 'card table', tabindex: 0, 'aria-label': 'Nodes'}, h('table', {},
	h('thead', {}, h('tr', {},
		['Node', 'State', 'Address', 'Speed', 'MOSIX', 'Linux', 'criu', 'Notes'].map(title => h('th', {}, title)))),
	h('tbody', {}, nodes().toSorted((a, b) => Number(isPresent(a)) - Number(isPresent(b))).map(node => h('tr', {key: node.node},
		[nodeName(node.node), nodePill(node), node.address, node.speed > 0 && (node.speed / 10000).toFixed(2),
			node.version, node.kernel, node.criu].map(cell => h('td', {}, cell)),
		h('td', {class: 'notes'}, [...node.flags, node.problem].filter(Boolean).join(' · ')))))));

export const healthView = () => [
	card('Check of the cluster', isRoot() ? checkResult() : h('p', {},
		'Only root can check keys, clocks, ports and settings. To see the findings here, run ',
		h('code', {}, 'sudo mosixctl web'))),
	nodeTable(),
];
