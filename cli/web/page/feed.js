// SPDX-License-Identifier: GPL-2.0-or-later
// A feed keeps the answer to one command fresh, for as long as views read it. Browsers do not draw a hidden tab, so
// such a tab asks nothing.

/** @import {Answers} from './types.js' */
import {redraw} from './dom.js';
import {reasonOf, run} from './server.js';

const PATIENCE_MS = 10000;
const TIMEOUT_MS = 120000;
// The pause grows with the time that an answer takes, which bounds the cost in a large cluster.
const PAUSE_PER_WORK = 10;
const STRETCH_MAX = 10;

/** @template {keyof Answers} Name */
export class Feed {
	/** Why the last try has failed, or "". */
	problem = '';
	/** The answer takes unusually long. */
	isLate = false;
	isBusy = false;
	/** @type {Answers[Name] | undefined} */
	#answer;
	#isDue = true;
	#timer = 0;
	#lastWorkMs = 0;

	/** @param {Name} name @param {number} pauseMs may be Infinity @param {Record<string, string>} [operands] */
	constructor(name, pauseMs, operands) {
		this.name = name;
		this.pauseMs = pauseMs;
		this.operands = operands;
	}

	/** Returns the last good answer, and asks for the next if that is due. */
	read() {
		if (this.#isDue && !this.isBusy)
			this.#ask();
		return this.#answer;
	}

	refresh() {
		this.#isDue = true;
		redraw();
	}

	/** @param {number} ms @param {() => void} action */
	#setTimer(ms, action) {
		clearTimeout(this.#timer);
		if (ms < Infinity)
			this.#timer = setTimeout(action, ms);
	}

	async #ask() {
		const began = performance.now();

		this.#isDue = false;
		this.isBusy = true;
		this.#setTimer(PATIENCE_MS, () => {
			this.isLate = true;
			redraw();
		});
		try {
			this.#answer = /** @type {Answers[Name]} */ (await run(this.name, this.operands, AbortSignal.timeout(TIMEOUT_MS)));
			this.problem = '';
		} catch (error) {
			this.problem = reasonOf(error);
		}
		const workMs = Math.min(performance.now() - began, this.#lastWorkMs); // one slow answer proves nothing
		const pauseMs = Math.max(this.pauseMs, Math.min(workMs * PAUSE_PER_WORK, STRETCH_MAX * this.pauseMs));

		this.#lastWorkMs = performance.now() - began;
		this.isBusy = this.isLate = false;
		this.#setTimer(pauseMs, () => this.refresh());
		redraw();
	}
}
