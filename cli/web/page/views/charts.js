// SPDX-License-Identifier: GPL-2.0-or-later
// Draws the last ten minutes. A sample is null where nothing is known; the last one is the present.

import {h} from '../dom.js';

export const SPAN_MS = 600000;
const WIDTH = 600, HEIGHT = 100;

/** @param {import('../dom.js').Child[]} paths */
const frame = (...paths) =>
	h('svg', {viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': 'true'}, paths);

/**
 * The scale reaches the highest sample, and at least the capacity, which is a dashed line.
 * @param {(number | null)[]} samples @param {number} stepMs @param {number} capacity
 */
export function areaChart(samples, stepMs, capacity) {
	const top = Math.max(capacity, 1, ...samples.map(Number));
	/** @param {number} value */
	const y = value => Math.round(HEIGHT * (1 - value / top));
	let line = '', area = '';

	samples.forEach((value, i) => {
		if (value === null)
			return;
		const x = WIDTH - (samples.length - 1 - i) * stepMs * WIDTH / SPAN_MS;
		const begins = (samples[i - 1] ?? null) === null, ends = (samples[i + 1] ?? null) === null;

		line += `${begins ? `M${x} ${y(value)}` : ''}L${x} ${y(value)}`;
		area += `${begins ? `M${x} ${HEIGHT}` : ''}L${x} ${y(value)}${ends ? `V${HEIGHT}Z` : ''}`;
	});
	return frame(h('path', {class: 'area', d: area}), h('path', {class: 'capacity', d: `M0 ${y(capacity)}H${WIDTH}`}),
		h('path', {class: 'line', d: line}));
}

/** @param {number[]} counts */
export function barChart(counts) {
	const top = Math.max(3, ...counts), width = WIDTH / counts.length;
	const bars = counts.map((n, i) => `M${(i + 0.3) * width} ${HEIGHT}v${-HEIGHT * n / top}h${0.7 * width}V${HEIGHT}Z`);

	return frame(h('path', {class: 'bars', d: bars.join('')}));
}
