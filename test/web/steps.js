// The things that a test does with the page. Each step waits for its condition. A place is a selector of Playwright.
import assert from 'node:assert/strict';
import axe from 'axe-core';

const card = node => `.node[aria-label="${node}"]`;
const chip = job => `.chip[href="#job/${job}"]`;
const nextFrame = page => page.evaluate(() => new Promise(done => requestAnimationFrame(() => setTimeout(done))));

export async function open(page, url) {
	await page.goto('about:blank');
	await page.goto(url);
}

export const go = (page, view) => page.goto(new URL(`#${view}`, page.url()).href);
export const sees = (page, place, hasText) => page.locator(place, {hasText}).first().waitFor();
export const lacks = (page, place, hasText) => page.locator(place, {hasText}).first().waitFor({state: 'detached'});
export const click = (page, place) => page.locator(place).first().click();
export const press = (page, name) => page.getByRole('button', {name, exact: true}).first().click();
export const fill = (page, place, text = '') => page.locator(place).fill(text);
export const finds = (page, job, node) => sees(page, `${card(node)} ${chip(job)}`);

export async function drag(page, job, node) {
	await page.locator(chip(job)).hover();
	await page.mouse.down();
	for (const part of ['h3', '.pill', 'h3'])
		await page.locator(`${card(node)} ${part}`).hover();
	await sees(page, `${card(node)}.target`);
	// An update in the middle must not end the drag.
	await page.waitForResponse(/run\/nodes/);
	await nextFrame(page);
	await page.mouse.up();
}

// Waits for a notice with this text, and dismisses it.
export const notice = (page, text) => page.waitForFunction(wanted => {
	const button = [...document.querySelectorAll('.notice button')].find(b => b.parentNode.textContent.includes(wanted));

	button?.click();
	return button;
}, text, {polling: 100});

// Waits until the table lists exactly these jobs, in this order.
export const rows = (page, ...jobs) => page.waitForFunction(
	wanted => [...document.querySelectorAll('tbody a')].map(a => a.textContent).join() === wanted, jobs.join(), {polling: 100});

// Presses Tab until the focus is at the place, lets an update pass, and presses the keys.
export async function tab(page, place, ...keys) {
	await sees(page, place);
	for (let tabs = 0; !await page.locator(`${place}:focus`).count(); tabs++) {
		assert(tabs < 100, 'Tab does not reach it');
		await page.keyboard.press('Tab');
	}
	await page.waitForResponse(/run\/nodes/);
	await nextFrame(page);
	for (const key of keys)
		await page.keyboard.press(key);
}

export async function picture(page, name) {
	await page.screenshot({path: `/run/lab-share/${name}.png`, animations: 'disabled'});
}

// In each look, like "dark-390", saves a picture, and checks width, contrast and names for screen readers.
export async function looks(page, name, ...list) {
	const usual = page.viewportSize(), faults = [];

	await page.evaluate(axe.source);
	for (const look of list) {
		const [colorScheme, width] = look.split('-');

		await page.emulateMedia({colorScheme});
		await page.setViewportSize({width: Number(width), height: width < 720 ? 1400 : 800});
		await picture(page, `${name}-${look}`);
		if (await page.evaluate(() => document.documentElement.scrollWidth > innerWidth))
			faults.push(`${look}: the page is wider than the window`);
		const {violations} = await page.evaluate(() => {
			// axe takes many turns, and misreads elements that an update removes between them.
			const hold = event => event.stopImmediatePropagation();

			addEventListener('redraw', hold, true);
			return globalThis.axe.run({runOnly: ['wcag2a', 'wcag2aa'], preload: false}).finally(() => {
				removeEventListener('redraw', hold, true);
				dispatchEvent(new Event('redraw'));
			});
		});
		faults.push(...violations.map(({nodes}) => `${look}: ${nodes[0].html}: ${nodes[0].failureSummary}`));
	}
	await page.setViewportSize(usual);
	assert.deepEqual(faults, []);
}

export async function elements(page) {
	console.log(await page.evaluate(() => document.querySelectorAll('*').length));
}

// Scrolls up and down, and prints the times between frames.
export async function frames(page, seconds) {
	const gaps = await page.evaluate(async ms => {
		const times = [await new Promise(requestAnimationFrame)];

		while (times.at(-1) - times[0] < ms) {
			scrollBy(0, times.length % 400 < 200 ? 12 : -12);
			times.push(await new Promise(requestAnimationFrame));
		}
		return times.slice(1).map((time, i) => Math.round(time - times[i])).sort((a, b) => a - b);
	}, seconds * 1000);

	console.log(`${Math.round(gaps.length / seconds)} frames a second; 99 % within ${gaps[Math.floor(gaps.length * 0.99)]} ms, ` +
		`the slowest ${gaps.at(-1)} ms`);
}
