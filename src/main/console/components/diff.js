// Shows a line diff of two texts. It uses jsdiff, which is loaded on first use.

import { count } from '../lib/format.js';
import { html, load } from '../lib/html.js';
import { useAsync } from '../lib/live.js';
import { Failure } from './layout.js';

const CONTEXT_LINES = 4;
const EDITS_MAX = 2000;
const LINES_MAX = 5000;

let library;

async function compare(before, after) {
  library ??= load('script', { src: 'vendor/diff.min.js' });
  await library;
  const patch = Diff.structuredPatch('', '', `${before}\n`, `${after}\n`, '', '', { context: CONTEXT_LINES, maxEditLength: EDITS_MAX });
  if (!patch) throw new Error('These versions differ too much to be compared');
  return patch.hunks.flatMap(hunk => [`@@ line ${hunk.newStart}`, ...hunk.lines]);
}

function Line({ of }) {
  if (of[0] === '+') return html`<ins class="good">${of}</ins>`;
  return of[0] === '-' ? html`<del class="critical">${of}</del>` : html`<span class=${of[0] === '@' ? 'muted' : ''}>${of}</span>`;
}

export function Difference({ before, after }) {
  const { result: lines, failure } = useAsync(() => compare(before, after), [before, after]);
  if (!lines) return html`<${Failure} of=${failure} />`;
  if (!lines.length) return html`<div class="card empty">The two versions have the same text.</div>`;
  const marked = sign => count(lines.filter(line => line[0] === sign).length, 'line');
  return html`
    <p class="muted">${marked('+')} added, ${marked('-')} removed.${lines.length > LINES_MAX && ` The first ${count(LINES_MAX, 'line')} are shown.`}</p>
    <pre class="diff" tabindex="0">${lines.slice(0, LINES_MAX).map(line => html`<${Line} of=${line} />`)}</pre>`;
}
