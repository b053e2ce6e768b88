// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the frame of the page, and the view that the address names: #jobs/FILTER, #job/1.17 and so on.

/** @import {Child} from './dom.js' */
import {feeds, jobs, jobsOn, nodeName, nodes, outage, startedJobs, unlistedCount} from './cluster.js';
import {h, redraw, render} from './dom.js';
import {number, withFullStop} from './format.js';
import {healthView} from './views/health.js';
import {jobView} from './views/job.js';
import {endedView, jobsView, queueView} from './views/job_lists.js';
import {withFlights} from './views/node_cards.js';
import {overview} from './views/overview.js';
import {banner, feedBanner} from './views/parts.js';

/** @type {{path: string, title: string, draw: (argument: string) => Child[], count?: () => number}[]} */
const TABS = [
	{path: 'cluster', title: 'Cluster', draw: overview},
	{path: 'jobs', title: 'Jobs', draw: jobsView, count: () => startedJobs(jobs()).length},
	{path: 'queue', title: 'Queue', draw: queueView, count: () => jobsOn(0).length + unlistedCount()},
	{path: 'ended', title: 'Ended', draw: endedView},
	{path: 'health', title: 'Health', draw: healthView},
];

function route() {
	const [path, encoded = ''] = location.hash.slice(1).split('/');
	// Unlike decodeURIComponent(), this accepts any text.
	const argument = new URLSearchParams(`a=${encoded}`).get('a') ?? '';

	if (path === 'job' && /^\d+\.\d+$/.test(argument))
		return {path, title: `Job ${argument}`, draw: jobView, argument};
	return {...TABS.find(tab => tab.path === path) ?? TABS[0], argument};
}

function switchTheme() {
	const {style} = document.documentElement;
	const isDark = style.colorScheme ? style.colorScheme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;

	style.colorScheme = localStorage.theme = isDark ? 'light' : 'dark';
}

/** @param {string} path */
function header(path) {
	const user = feeds.session.read()?.user, self = nodes().find(node => node.self);

	return h('header', {class: 'top'},
		h('span', {class: 'brand'}, h('img', {src: 'icon.svg', alt: ''}), 'MOSIX'),
		h('nav', {},
			TABS.map(tab => h('a', {href: `#${tab.path}`, 'aria-current': tab.path === path && 'page'},
				tab.title, tab.count && tab.count() > 0 && h('span', {class: 'badge'}, number(tab.count())))),
			h('a', {href: 'man/index.html'}, 'Manual')),
		h('span', {class: `who dot ${outage() ? 'bad' : 'good'}`}, user, self && `@${nodeName(self.node)}`),
		h('button', {class: 'plain theme', title: 'Switch between light and dark', onclick: switchTheme}));
}

function draw() {
	const view = route();
	const isReady = [feeds.nodes.read(), feeds.session.read()].every(Boolean);

	document.title = `${view.title} · MOSIX`;
	render(/** @type {Element} */ (document.getElementById('page')), h('div', {},
		header(view.path),
		h('div', {class: 'banners', role: 'alert'},
			outage() && banner('bad', 'This page is out of date.', withFullStop(outage())),
			feedBanner('jobs', feeds.jobs)),
		h('main', {key: view.title, class: outage() ? 'stale' : '', tabindex: -1},
			h('h1', {class: 'unseen'}, view.title),
			isReady && view.draw(view.argument))));
}

document.documentElement.style.colorScheme = localStorage.theme ?? '';
addEventListener('redraw', () => withFlights(draw));
addEventListener('hashchange', () => {
	draw();
	document.querySelector('main')?.focus();
	scrollTo(0, 0);
});
redraw();
