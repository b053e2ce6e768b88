// SPDX-License-Identifier: GPL-2.0-or-later
// Asks the user before an action, and reports its result.

/** @import {Child} from './dom.js' */
import {h, render} from './dom.js';
import {withFullStop} from './format.js';
import {reasonOf} from './server.js';

const SUCCESS_SHOWN_MS = 8000;

/**
 * Resolves to the values of the named fields in the body, or to null if the user cancels.
 * @param {{title: string, body: Child[], verb: string, destroys?: boolean}} question
 * @returns {Promise<Record<string, string> | null>}
 */
export function ask({title, body, verb, destroys}) {
	const dialog = document.body.appendChild(document.createElement('dialog'));

	return new Promise(resolve => {
		/** @param {SubmitEvent & {target: HTMLFormElement}} event */
		const onsubmit = event => {
			event.preventDefault();
			resolve(Object.fromEntries([...new FormData(event.target)].map(([name, value]) => [name, String(value)])));
			dialog.close();
		};
		const onclose = () => {
			dialog.remove();
			resolve(null);
		};

		render(dialog, h('dialog', {'aria-label': title, onclose},
			h('form', {onsubmit}, h('h2', {}, title), body,
				h('div', {class: 'buttons'},
					h('button', {type: 'button', autofocus: destroys, onclick: () => dialog.close()}, 'Cancel'),
					h('button', {class: destroys ? 'solid bad' : 'solid'}, verb)))));
		dialog.showModal();
	});
}

/**
 * Shows a notice while the action runs, and then its result. A refusal or a warning stays until the user dismisses it.
 * @param {string} task like "move job 1.5"
 * @param {() => Promise<string | string[]>} action resolves to a sentence, or to a sentence and warnings
 */
export async function report(task, action) {
	const notice = document.createElement('div');
	/** @param {string} tone @param {string} text @param {string} [reason] */
	const show = (tone, text, reason) => render(notice, h('div', {class: `notice ${tone}`},
		h('div', {}, h('strong', {}, text), reason && h('p', {}, withFullStop(reason))),
		tone && h('button', {class: 'plain', 'aria-label': 'Dismiss', onclick: () => notice.remove()}, '×')));

	document.getElementById('notices')?.append(notice);
	show('', `Trying to ${task}…`);
	try {
		const [text, warnings] = [await action()].flat();

		show(warnings ? 'warn' : 'good', text, warnings);
		if (!warnings)
			setTimeout(() => notice.remove(), SUCCESS_SHOWN_MS);
	} catch (error) {
		show('bad', `Cannot ${task}`, reasonOf(error));
	}
}
