// SPDX-License-Identifier: GPL-2.0-or-later
// Asks the server to run a command of mosixctl (cli/web/commands.c).

/** @import {Answers} from './types.js' */

let clockOffsetMs = 0;

/** Returns the time by the node's clock, which may differ from the browser's. */
export const nowMs = () => Date.now() + clockOffsetMs;

/** @param {Response} response */
function readClock(response) {
	const offsetMs = Date.parse(response.headers.get('Date') ?? '') + 500 - Date.now();

	// The header has only whole seconds.
	if (Math.abs(offsetMs - clockOffsetMs) > 2000)
		clockOffsetMs = offsetMs;
}

/** Makes a function that runs actions, at most this many at a time. @param {number} max */
function turns(max) {
	const running = new Set();

	return async (/** @type {() => Promise<Response>} */ action) => {
		while (running.size >= max)
			await Promise.race(running);
		const result = action();
		const end = Promise.allSettled([result]);

		running.add(end);
		end.then(() => running.delete(end));
		return result;
	};
}

// A browser opens six connections to a server. Commands that may wait long for other nodes leave two of them free.
const lists = turns(2), tasks = turns(2), others = turns(Infinity);
/** @type {Record<string, typeof others | undefined>} */
const TURNS = {jobs: lists, ended: lists, moves: lists, way: lists, explain: lists, logs: lists,
	check: tasks, migrate: tasks, checkpoint: tasks};

/**
 * Returns the command's JSON and its warnings. Throws an Error with the reason if the command is refused.
 * @template {string} Name
 * @param {Name} name @param {Record<string, string>} [operands] @param {AbortSignal} [signal]
 * @returns {Promise<(Name extends keyof Answers ? Answers[Name] : unknown) & {warnings: string}>}
 */
export async function run(name, operands, signal) {
	const send = () => fetch(`run/${name}?${new URLSearchParams(operands)}`, {method: 'POST', signal});
	const response = await (TURNS[name] ?? others)(send).catch(() => {
		throw new Error(signal?.aborted ? 'No answer has come.' :
			'The page cannot reach mosixctl web. If that has ended, start it again and open its new address.');
	});

	readClock(response);
	const [output, errors = ''] = (await response.text()).split('\f');
	const warnings = errors.replace(/^mosixctl: /gm, '').trim();
	if (!response.ok && !output.startsWith('{'))
		throw new Error(output || warnings || 'The command has failed without a message.');
	const answer = JSON.parse(output || '{}');
	if (answer.error)
		throw new Error(answer.error);
	if (answer.jobs?.[0]?.ok === false)
		throw new Error(answer.jobs[0].text);
	return {...answer, warnings: answer.warnings?.join('\n') ?? warnings};
}

/** @param {unknown} error */
export const reasonOf = error => error instanceof Error ? error.message : String(error);
