// The only module that imports Preact and htm.
import { h } from 'preact';
import htm from '../vendor/htm.module.js';

export { render } from 'preact';
export { useEffect, useErrorBoundary, useId, useLayoutEffect, useMemo, useRef, useState } from '../vendor/hooks.module.js';

/** A template tag for HTML. Interpolated strings are rendered as text, never as markup. */
export const html = htm.bind(h);

/** Loads a script or style sheet that only some pages need. */
export const load = (tag, attributes) =>
  new Promise(onload => document.head.append(Object.assign(document.createElement(tag), attributes, { onload })));
