// Displays a record as a summary line that expands to the full record.
import { html, useMemo, useState } from '../lib/html.js';
import { path } from '../lib/address.js';
import { bytes, fromBase64, timestamp, words } from '../lib/format.js';
import { useAnswer } from '../lib/live.js';
import { whole } from '../lib/search.js';
import { Bytes, COLOURED_MAX, Code, Text, asHex, indented, isJson } from './code.js';
import { Badge, Failure } from './layout.js';
import { Produce, ProduceAgain, SendBack, Tombstone, isDeadLetter } from './produce.js';

const LINE_MAX = 200;

const TRANSACTIONS = {
  aborted: 'Its transaction was aborted. Consumers with isolation.level=read_committed never see it.',
  pending: 'Its transaction, or an earlier one, was still open when this record was fetched. Consumers with isolation.level=read_committed wait for the outcome.',
};

/** Renders the key or value of a record or header inline. */
function Short({ of, part, length = LINE_MAX }) {
  const base64 = of[`${part}Base64`];
  if (base64 !== undefined) return html`<span class="literal">${asHex(fromBase64(base64).subarray(0, length / 3))}</span>`;
  if (of[part] === null) return html`<i class="muted">null</i>`;
  return of[part] ? html`<${Text} of=${of[part].slice(0, length)} />` : html`<i class="muted">empty</i>`;
}

const bytesOf = (record, part) => (record[`${part}Base64`] === undefined ? new TextEncoder().encode(record[part] ?? '') : fromBase64(record[`${part}Base64`]));

/** Renders a key or value in the summary line, with the name of its deserializer or a badge if deserialization failed. */
const Labelled = ({ of, part }) => html`
  ${of[`${part}Error`] && html`<${Badge} tone="warning">not decoded<//> `}<${Short} of=${of} part=${part} />${of[`${part}Format`] && html` <small>${of[`${part}Format`]}</small>`}`;

/** Renders a header value. Binary integers are detected by the same rule that the node applies to keys and values. */
function HeaderValue({ of }) {
  const all = bytesOf(of, 'value');
  if ((all.length === 4 || all.length === 8) && (all[0] === 0 || all[0] === 0xff)) {
    const view = new DataView(all.buffer);
    return html`${String(all.length === 4 ? view.getInt32(0) : view.getBigInt64(0))} <small>${all.length === 4 ? 'int' : 'long'}</small>`;
  }
  if (all.length <= COLOURED_MAX) return html`<${Short} of=${of} part="value" length=${Infinity} />`;
  return of.value ? html`<${Code} of=${of.value} />` : html`<${Bytes} of=${all} />`;
}

/** Renders a key or value, with a button for each format in which it can be displayed. */
function Part({ part, raw, decoded }) {
  const schema = decoded[`${part}Schema`];
  const format = decoded[`${part}Format`];
  const [size, ways] = useMemo(() => {
    const all = bytesOf(raw, part);
    const text = raw[part];
    return [all.length, [
      schema && [schema.type === 'JSON' ? 'JSON Schema' : words(schema.type), html`<${Code} of=${indented(decoded[part])} />`],
      format && [words(format.toUpperCase()), html`<${Code} of=${decoded[part]} />`],
      !schema && isJson(text) && ['JSON', html`<${Code} of=${indented(text)} />`],
      text !== undefined && ['Text', html`<${Code} of=${text} />`],
      ['Bytes', html`<${Bytes} of=${all} />`],
    ].filter(Boolean)];
  }, [raw]);
  const [chosen, choose] = useState(0);
  return html`
    <div class="heading">
      <span><b>${part === 'key' ? 'Key' : 'Value'}</b> <span class="muted">${bytes(size)}${schema && `, schema ${schema.id}`}</span></span>
      <span class="choice">${ways.map(([label], i) => html`<button aria-pressed=${i === chosen} onClick=${() => choose(i)}>${label}</button>`)}</span>
    </div>
    ${decoded[`${part}Error`] && html`<p class="notice warning">The chosen deserializer failed: ${decoded[`${part}Error`]}</p>`}
    ${ways[chosen][1]}`;
}

function Opened({ record, decoding }) {
  const { answer, failure } = useAnswer(async () => {
    const raw = await whole(record);
    const isDecoded = Object.keys(record).some(field => /(Schema|Format|Error)$/.test(field));
    return { raw, decoded: isDecoded ? await whole(record, decoding) : raw };
  }, []);
  if (!answer) return html`<div class="opened"><${Failure} of=${failure} /></div>`;
  const { raw } = answer;
  return html`
    <div class="opened">
      ${record.transaction && html`<p class="notice warning">${TRANSACTIONS[record.transaction]}</p>`}
      ${['key', 'value'].map(part => raw[part] !== null && html`<${Part} part=${part} ...${answer} />`)}
      ${raw.headers && html`
        <b>Headers</b>
        <dl class="headers">${raw.headers.map(header => html`<dt><${Text} of=${header.key} /></dt><dd><${HeaderValue} of=${header} /></dd>`)}</dl>`}
      <div class="actions">
        ${isDeadLetter(raw) && html`<${SendBack} label="Send back" records=${[raw]} />`}
        <${ProduceAgain} record=${raw} />
        <${Produce} label="Edit a copy" topic=${raw.topic} ...${answer} />
        ${raw.key !== null && html`<${Tombstone} record=${raw} />`}
        <a href=${path`#/topics/${raw.topic}/records?partition=${raw.partition}&from=${raw.offset}`}>Link to this record</a>
      </div>
    </div>`;
}

export function Record({ record, decoding, onOpen }) {
  const [isOpen, setOpen] = useState(false);
  const line = useMemo(() => html`
    <summary>
      <span class="muted">${timestamp(record.timestamp)}</span>
      <span class="muted">${record.partition} · ${record.offset}</span>
      <code><${Labelled} of=${record} part="key" /></code>
      <code>
        ${record.transaction && html`<${Badge} tone=${record.transaction === 'aborted' ? 'critical' : 'warning'}>${record.transaction}<//> `}
        ${record.value === null ? html`<${Badge}>tombstone<//>` : html`<${Labelled} of=${record} part="value" />`}
      </code>
    </summary>`, [record]);
  const toggled = ({ target, currentTarget }) => {
    if (target !== currentTarget) return;
    setOpen(target.open);
    if (target.open) onOpen();
  };
  return html`<details onToggle=${toggled}>${line}${isOpen && html`<${Opened} record=${record} decoding=${decoding} />`}</details>`;
}
