// The only import of Preact and htm.
import { h } from 'preact';
import htm from '../vendor/htm.module.js';

export { render } from 'preact';
export { useEffect, useErrorBoundary, useId, useLayoutEffect, useMemo, useRef, useState } from '../vendor/hooks.module.js';

/** A tag for templates of HTML. What is put into them is text, never markup. */
export const html = htm.bind(h);

/** Loads a script or style sheet that only some pages need. */
export const load = (tag, attributes) => new Promise(onload => document.head.append(Object.assign(document.createElement(tag), attributes, { onload })));
