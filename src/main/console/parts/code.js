// Keys, values and schemas as they are. JSON is coloured and indented token by token, never parsed and printed: that would round large
// integers, and drop a field that is there twice.
import { html } from '../lib/html.js';
import { bytes as size } from '../lib/format.js';

const TOKEN = /"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+|[^"{}[\],:\s]+/gs;

/** What has no shape of its own, looks like a space, or turns the text around. A joiner within an emoji is none of these. */
const UNSEEN = /((?![\t\n ]|\u200d\p{Extended_Pictographic})[\p{Cc}\p{Cf}\p{Z}])/u;

/** Beyond these, a page would hang. */
const COLOURED_MAX = 50_000;
const DUMPED_MAX = 65_536;
const DEPTH_MAX = 20;

const hex = (value, digits = 2) => value.toString(16).padStart(digits, '0');

function marked(text) {
  return text.split(UNSEEN).map((part, i) => (i % 2 ? html`<mark>U+${hex(part.codePointAt(0), 4).toUpperCase()}</mark>` : part));
}

function coloured(text) {
  return (text.match(TOKEN) ?? []).map((token, i, tokens) => {
    const kind = token[0] === '"' ? (tokens[i + 1] === ':' ? 'name' : 'string') : /^[-\w]/.test(token) && 'literal';
    return kind ? html`<span class=${kind}>${marked(token)}</span>` : marked(token);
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

/** JSON with a line for each field; any other text as it is. */
export function indented(text) {
  if (!isJson(text)) return text;
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, DEPTH_MAX))}`;
  return text.replace(TOKEN, token => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    if (/^[{[,]$/.test(token)) return token + line();
    if (/^[}\]]$/.test(token)) return line() + token;
    return token === ':' ? ': ' : token.trim();
  });
}

/** Within a line. */
export const Text = ({ of }) => html`<bdi dir="ltr">${of.length > COLOURED_MAX ? of : /^\s*[{[]/.test(of) ? coloured(of) : marked(of)}</bdi>`;

export const Code = ({ of }) => html`<pre tabindex="0"><${Text} of=${of} /></pre>`;

export const asHex = bytes => Array.from(bytes, byte => hex(byte)).join(' ');

/** As hexdump -C shows them. */
export function Bytes({ of }) {
  const lines = [];
  for (let at = 0; at < Math.min(of.length, DUMPED_MAX); at += 16) {
    const row = of.subarray(at, at + 16);
    lines.push(`${hex(at, 6)}  ${asHex(row).padEnd(47)}  ${String.fromCharCode(...row).replace(/[^ -~]/g, '.')}`);
  }
  if (of.length > DUMPED_MAX) lines.push(`and ${size(of.length - DUMPED_MAX)} more, which a download has`);
  return html`<pre class="bytes" tabindex="0">${lines.join('\n')}</pre>`;
}
