// SPDX-License-Identifier: GPL-2.0-or-later
// Formats sizes, times and sentences for people.

import {nowMs} from './server.js';

const numbers = new Intl.NumberFormat('en', {maximumFractionDigits: 1});
const times = new Intl.DateTimeFormat('en-GB', {timeStyle: 'medium'});
const dates = new Intl.DateTimeFormat('en-GB', {day: 'numeric', month: 'short', hour: 'numeric', minute: 'numeric'});

/** @param {number} value */
export const number = value => numbers.format(value < 10 ? value : Math.round(value));
/** @param {number} value @param {string} thing */
export const count = (value, thing) => `${number(value)} ${thing}${number(value) === '1' ? '' : 's'}`;
/** Returns a share as a length for CSS. @param {number} part @param {number} whole */
export const share = (part, whole) => `${(100 * Math.min(1, Math.max(0, part / whole || 0))).toFixed(2)}%`;

/** @param {number} value */
export function bytes(value) {
	const power = Math.min(5, Math.floor(Math.log2(Math.max(1, value)) / 10));

	return `${number(value / 1024 ** power)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][power]}`;
}

/** @param {number} seconds */
export function duration(seconds) {
	const minutes = Math.floor(seconds / 60), hours = Math.floor(minutes / 60);

	if (seconds > 0 && seconds < 1)
		return `${number(seconds * 1000)} ms`;
	if (minutes < 1)
		return `${number(Math.max(0, seconds))} s`;
	if (hours < 1)
		return `${minutes} min ${Math.floor(seconds % 60)} s`;
	return hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** Gives the date too, unless it is today. @param {number} seconds since 1970 */
export function time(seconds) {
	const then = new Date(seconds * 1000);

	return (then.toDateString() === new Date(nowMs()).toDateString() ? times : dates).format(then);
}

/** @param {string} text */
export const withFullStop = text => text.replace(/([^.?!])$/, '$1.');
