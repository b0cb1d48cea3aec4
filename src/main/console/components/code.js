// Displays keys, values and schemas. JSON is coloured and indented token by token, because parsing and printing it would round large
// integers and drop duplicate fields.

import { number, bytes as size } from '../lib/format.js';
import { html, useMemo, useState } from '../lib/html.js';

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+|[^"{}[\],:\s]+/gs;

/** Matches characters that are invisible, look like a space or change the text direction. Joiners within an emoji are excluded. */
const INVISIBLE = /((?![\t\n ]|\u200d\p{Extended_Pictographic})[\p{Cc}\p{Cf}\p{Z}])/u;

/** Rendering limits that keep the page responsive. */
export const HIGHLIGHT_MAX = 20_000;
const HEXDUMP_MAX = 65_536;
const DEPTH_MAX = 20;

const hex = (value, digits = 2) => value.toString(16).padStart(digits, '0');

const codePoint = character => `U+${hex(character.codePointAt(0), 4).toUpperCase()}`;

function markInvisible(text) {
  return text.split(INVISIBLE).map((part, i) => (i % 2 ? html`<mark>${codePoint(part)}</mark>` : part));
}

/** Replaces escapes such as \u00e9 in JSON with their characters, except for ASCII and unpaired surrogates. */
export const unescaped = json =>
  json.replace(/\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u(?!00[0-7]|d[89a-f])[\da-f]{4}|\\./gi, found =>
    found.length > 2 && isJson(`"${found}"`) ? JSON.parse(`"${found}"`) : found,
  );

function highlight(text) {
  return (text.match(TOKEN) ?? []).map((token, i, tokens) => {
    const kind = token[0] === '"' ? (tokens[i + 1] === ':' ? 'name' : 'string') : /^[-\w]/.test(token) && 'literal';
    return kind ? html`<span class=${kind}>${markInvisible(token)}</span>` : markInvisible(token);
  });
}

export function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Indents JSON with one field per line. Any other text is returned unchanged. */
export function indented(text) {
  if (!isJson(text)) return text;
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
  return text.replace(TOKEN, token => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    if (/^[{[,]$/.test(token)) return token + line();
    if (/^[}\]]$/.test(token)) return line() + token;
    return token === ':' ? ': ' : unescaped(token.trim());
  });
}

/** Renders text inline. */
export const Text = ({ of }) =>
  html`<bdi dir="ltr">${of.length > HIGHLIGHT_MAX ? of : /^\s*[{[]/.test(of) ? highlight(of) : markInvisible(of)}</bdi>`;

/** Splits text into blocks, at line breaks where possible. The browser lays out only the blocks that are in view. */
function blocks(text) {
  const all = [];
  for (let at = 0, end; at < text.length; at = end) {
    const block = text.slice(at, at + HIGHLIGHT_MAX);
    const isLast = at + block.length === text.length;
    end = at + (isLast ? block.length : block.lastIndexOf('\n') + 1 || block.replace(/[\ud800-\udbff]$/, '').length);
    all.push(text.slice(at, end));
  }
  return all;
}

/** Shows the beginning of a long text, and the rest on demand and without colours. */
export function Code({ of }) {
  const [first = '', ...rest] = useMemo(() => blocks(of), [of]);
  const [expanded, expand] = useState();
  const shown = useMemo(
    () => html`
    <pre tabindex="0"><${Text} of=${first} />${
      expanded === of &&
      rest.map(
        block => html`
      <span class="block">${block.replace(new RegExp(INVISIBLE, 'gu'), character => `‹${codePoint(character)}›`)}</span>`,
      )
    }</pre>`,
    [of, expanded],
  );
  return html`
    ${shown}
    ${
      rest.length > 0 &&
      expanded !== of &&
      html`
      <div class="pager"><span class="muted">${number(of.length - first.length)} more characters</span><button onClick=${() => expand(of)}>Show the rest</button></div>`
    }`;
}

export const asHex = bytes => Array.from(bytes, byte => hex(byte)).join(' ');

/** Renders bytes in the style of hexdump -C. */
export function Bytes({ of }) {
  const lines = [];
  for (let at = 0; at < Math.min(of.length, HEXDUMP_MAX); at += 16) {
    const row = of.subarray(at, at + 16);
    lines.push(`${hex(at, 6)}  ${asHex(row).padEnd(47)}  ${String.fromCharCode(...row).replace(/[^ -~]/g, '.')}`);
  }
  if (of.length > HEXDUMP_MAX) lines.push(`and ${size(of.length - HEXDUMP_MAX)} more (download the record to see all of it)`);
  return html`<pre class="bytes" tabindex="0">${lines.join('\n')}</pre>`;
}
