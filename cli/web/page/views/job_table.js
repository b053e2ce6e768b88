// SPDX-License-Identifier: GPL-2.0-or-later
// A table of jobs that sorts, filters and shows families as trees. It draws one page of rows at a time.

/** @import {Child} from '../dom.js' */
/** @import {AnyJob} from '../types.js' */
/** @import {Field} from './fields.js' */
import {h, redraw} from '../dom.js';
import {count, number} from '../format.js';
import {empty, jobLink, pill} from './parts.js';

const PAGE_ROWS = 100;
const collator = new Intl.Collator('en', {numeric: true});

/** @param {Set<string>} set @param {string} member */
function toggle(set, member) {
	if (!set.delete(member))
		set.add(member);
	redraw();
}

/** @template {AnyJob} T */
export class JobTable {
	#fields;
	#shown;
	#sortedBy;
	#direction;
	#page = 0;
	#actions;
	/** The roots that the user has folded or unfolded. @type {Set<string>} */
	#toggled = new Set();
	/** @type {Set<string>} */
	#chosen = new Set();

	/** @param {Field<T>[]} fields @param {string} shown as for ps -o @param {string} sort as for ps -s
	 * @param {(chosen: T[]) => Child[]} [actions] makes the buttons for chosen jobs */
	constructor(fields, shown, sort, actions) {
		this.#actions = actions;
		this.#fields = fields;
		this.#shown = new Set(shown.split(','));
		this.#sortedBy = fields.find(field => field.name === sort.replace('-', '')) ?? fields[0];
		this.#direction = sort.startsWith('-') ? -1 : 1;
	}

	/** A word like "node:n2" must equal that field or an item in it. Others may stand in any text.
	 * @param {string} word @returns {(job: T) => boolean} */
	#matcher(word) {
		const named = this.#fields.find(field => word.startsWith(`${field.name}:`));

		if (named)
			return job => named.text(job).toLowerCase().split(', ').includes(word.slice(named.name.length + 1));
		const searched = this.#fields.filter(field => !field.isFigure && this.#shown.has(field.name));
		return job => searched.some(field => field.text(job).toLowerCase().includes(word));
	}

	/** Puts empty values last. @param {T[]} jobs */
	#sorted(jobs) {
		return jobs.map(job => ({job, value: this.#sortedBy.value(job)})).sort(({value: a}, {value: b}) => {
			if (a === null || b === null)
				return Number(a === null) - Number(b === null);
			return this.#direction * (typeof a === 'string' ? collator.compare(a, String(b)) : a - Number(b));
		}).map(({job}) => job);
	}

	/** As in ps --tree, a family takes the place of its first member. Tasks and parts begin folded. @param {T[]} jobs */
	#rows(jobs) {
		const byId = new Map(jobs.map(job => [job.job, job]));
		/** @param {T} job @returns {T} */
		const rootOf = job => {
			const above = byId.get(job.parent ?? job.part_of ?? job.task_of ?? '');

			return above ? rootOf(above) : job;
		};

		return [...Map.groupBy(this.#sorted(jobs), rootOf)].flatMap(([root, members]) => {
			const isOpen = members.some(job => job.parent) !== this.#toggled.has(root.job);

			return [
				{job: root, kind: members.length > 1 ? 'root' : '', isOpen},
				...members.filter(job => job !== root && isOpen).map(job => ({job, kind: 'child', isOpen})),
			];
		});
	}

	/** @param {string} label @param {T[]} jobs */
	#checkbox(label, jobs) {
		const checked = jobs.every(job => this.#chosen.has(job.job));
		const onchange = () => {
			for (const {job} of jobs)
				this.#chosen[checked ? 'delete' : 'add'](job);
			redraw();
		};

		return h('input', {type: 'checkbox', 'aria-label': label, checked, onchange});
	}

	/** @param {number} page */
	#turnTo(page) {
		this.#page = page;
		redraw();
	}

	/** @param {Field<T>} field */
	#heading(field) {
		const isSorted = field === this.#sortedBy;
		const onclick = () => {
			if (isSorted)
				this.#direction *= -1;
			else
				this.#direction = field.isFigure ? -1 : 1;
			this.#sortedBy = field;
			this.#turnTo(0);
		};

		return h('th', {
			key: field.name,
			class: field.isFigure && 'right',
			'aria-sort': isSorted && (this.#direction > 0 ? 'ascending' : 'descending'),
		}, h('button', {class: 'plain', title: field.name, onclick}, field.title));
	}

	/** @param {Field<T>} field @param {{job: T, kind: string, isOpen: boolean}} row */
	#cell(field, {job, kind, isOpen}) {
		const key = field.name, text = field.text(job);

		if (key === 'job')
			return h('td', {key, class: kind}, jobLink(job.job), kind === 'root' && h('button', {
				class: 'plain fold',
				'aria-label': `Children of ${job.job}`,
				'aria-expanded': String(isOpen),
				onclick: () => toggle(this.#toggled, job.job),
			}));
		if (field.isFigure)
			return h('td', {key, class: 'right'}, text);
		return h('td', {key, class: key === 'command' && key, title: text}, key === 'state' ? pill(text) : text);
	}

	/** The filter stands in the address, so that links and the way back keep it.
	 * @param {string} filter @param {string} summary @param {number} pages */
	#tools(filter, summary, pages) {
		/** @param {{target: HTMLInputElement}} event */
		const oninput = ({target}) => {
			history.replaceState(null, '', `${location.hash.split('/')[0]}/${encodeURIComponent(target.value)}`);
			this.#turnTo(0);
		};

		return h('div', {class: 'tools'},
			h('input', {type: 'search', value: filter, 'aria-label': 'Filter', placeholder: 'Filter, like: fit node:n2', oninput}),
			h('p', {}, summary),
			pages > 1 && h('div', {class: 'buttons'},
				h('button', {'aria-label': 'Previous page', onclick: () => this.#turnTo((this.#page || pages) - 1)}, '‹'),
				`${this.#page + 1} of ${pages}`,
				h('button', {'aria-label': 'Next page', onclick: () => this.#turnTo((this.#page + 1) % pages)}, '›')),
			h('details', {}, h('summary', {}, 'Columns'),
				h('div', {class: 'card menu'}, this.#fields.slice(1).map(({name, title}) => h('label', {class: 'choice'},
					h('input', {type: 'checkbox', checked: this.#shown.has(name), onchange: () => toggle(this.#shown, name)}),
					title)))));
	}

	/** @param {T[] | undefined} jobs @param {string} filter @param {Child[]} ifEmpty */
	draw(jobs, filter, ifEmpty) {
		if (!jobs)
			return [empty('Asking the nodes…')];
		const matchers = filter.toLowerCase().split(/\s+/).filter(Boolean).map(word => this.#matcher(word));
		const matches = jobs.filter(job => matchers.every(matcher => matcher(job)));
		const rows = this.#rows(matches), pages = Math.ceil(rows.length / PAGE_ROWS);
		const fields = this.#fields.filter(field => this.#shown.has(field.name));
		// A job that the filter hides is safe from the buttons.
		const listed = rows.map(row => row.job), chosen = listed.filter(job => this.#chosen.has(job.job));

		this.#page = Math.max(0, Math.min(this.#page, pages - 1));
		return [
			this.#tools(filter, `${filter && `${number(matches.length)} of `}${count(jobs.length, 'job')}`, pages),
			chosen.length > 0 && h('div', {class: 'tools'},
				h('p', {}, `${count(chosen.length, 'job')} chosen`), h('div', {class: 'buttons'}, this.#actions?.(chosen))),
			h('div', {class: 'card table'},
				rows.length > 0 && h('table', {},
					h('thead', {}, h('tr', {},
						this.#actions && h('th', {key: 'choice'}, this.#checkbox('Choose all', listed)),
						fields.map(field => this.#heading(field)))),
					h('tbody', {}, rows.slice(this.#page * PAGE_ROWS, (this.#page + 1) * PAGE_ROWS).map(row =>
						h('tr', {key: row.job.job},
							this.#actions && h('td', {key: 'choice'}, this.#checkbox(`Choose ${row.job.job}`, [row.job])),
							fields.map(field => this.#cell(field, row)))))),
				!rows.length && (jobs.length ? empty('No job matches the filter.') : empty(...ifEmpty))),
		];
	}
}
