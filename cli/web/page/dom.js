// SPDX-License-Identifier: GPL-2.0-or-later
// Views describe the whole page as a tree of shapes, and render() changes only what differs. So an update keeps
// the focus, a selection and a drag. A string always becomes text, never markup.

/**
 * Attributes, and handlers like "onclick". A shape with a "key" keeps its element when it changes its place.
 * @typedef {Record<string, string | number | boolean | undefined | ((event: never) => unknown)>} Props
 * @typedef {{tag: string, props: Props, children: (Shape | string | null)[]}} Shape
 * @typedef {Shape | string | false | null | undefined} Child
 */

const SVG = 'http://www.w3.org/2000/svg';
/** @type {WeakMap<Element, {props: Props, nodes: Map<string, Element | Text>}>} */
const drawn = new WeakMap();

/** @type {(tag: string, props: Props, ...children: (Child | Child[])[]) => Shape} */
export const h = (tag, props, ...children) => ({tag, props, children: children.flat().map(child => child || null)});

/** @param {Element} element @param {string} name @param {Props[string]} value */
function setProp(element, name, value) {
	if (name.startsWith('on') || name === 'value' || name === 'checked' || name === 'style')
		Reflect.set(element, name, value ?? null);
	else if (value === undefined || value === false)
		element.removeAttribute(name);
	else if (name !== 'key')
		element.setAttribute(name, value === true ? '' : String(value));
}

/** @param {Element} parent @param {Shape | string} child */
function create(parent, child) {
	if (typeof child === 'string')
		return document.createTextNode(child);
	return document.createElementNS(child.tag === 'svg' ? SVG : parent.namespaceURI, child.tag);
}

/** Reorders around the node that has the focus, because a node loses it when it moves.
 * @param {Element} parent @param {Iterable<Element | Text>} nodes */
function arrange(parent, nodes) {
	let next = parent.firstChild;

	for (const node of nodes) {
		if (node === next || node.contains(document.activeElement))
			next = node.nextSibling;
		else
			parent.insertBefore(node, next);
	}
}

/** Gives the element the props and children of the shape. @param {Element} element @param {Shape} shape */
export function render(element, {props, children}) {
	const old = drawn.get(element);
	/** @type {Map<string, Element | Text>} */
	const nodes = new Map();

	children.forEach((child, place) => {
		if (!child)
			return;
		const key = typeof child === 'string' ? `${place}` : `${child.tag} ${child.props.key ?? `@${place}`}`;
		const node = old?.nodes.get(key) ?? create(element, child);

		if (typeof child !== 'string')
			render(/** @type {Element} */ (node), child);
		else if (node.nodeValue !== child)
			node.nodeValue = child;
		nodes.set(key, node);
	});
	old?.nodes.forEach((node, key) => nodes.has(key) || node.remove());
	arrange(element, nodes.values());
	for (const name in {...old?.props, ...props})
		if (props[name] !== old?.props[name])
			setProp(element, name, props[name]);
	drawn.set(element, {props, nodes});
}

let isDue = false;

/** Sends the event "redraw" before the next frame, once for any number of calls. */
export function redraw() {
	if (isDue)
		return;
	isDue = true;
	requestAnimationFrame(() => {
		isDue = false;
		dispatchEvent(new Event('redraw'));
	});
}
