// Displays a record as a summary line that expands to the full record.

import { bytes, fromBase64, timestamp, words } from '../lib/format.js';
import { html, useMemo, useState } from '../lib/html.js';
import { useAsync } from '../lib/live.js';
import { path } from '../lib/route.js';
import { fetchRecord } from '../lib/search.js';
import { asHex, Bytes, Code, HIGHLIGHT_MAX, indented, isJson, Text, unescaped } from './code.js';
import { Badge, Failure } from './layout.js';
import { isDeadLetter, Produce, ProduceAgain, Resend, Tombstone } from './produce.js';

const LINE_MAX = 200;

const TRANSACTIONS = {
  aborted: 'Its transaction was aborted. Consumers with isolation.level=read_committed never see it.',
  pending:
    'Its transaction, or an earlier one, was still open when this record was fetched. Consumers with isolation.level=read_committed wait for the outcome.',
};

/** Renders the key or value of a record or header inline. */
export function InlineValue({ of, part, length = LINE_MAX }) {
  const base64 = of[`${part}Base64`];
  if (base64 !== undefined) return html`<span class="literal">${asHex(fromBase64(base64).subarray(0, length / 3))}</span>`;
  if (of[part] === null) return html`<i class="muted">null</i>`;
  const text = /^\s*[{["]/.test(of[part]) ? unescaped(of[part]) : of[part];
  return text ? html`<${Text} of=${text.slice(0, length)} />` : html`<i class="muted">empty</i>`;
}

const bytesOf = (record, part) =>
  record[`${part}Base64`] === undefined ? new TextEncoder().encode(record[part] ?? '') : fromBase64(record[`${part}Base64`]);

/** Renders a key or value in the summary line, with the name of its deserializer or a badge if deserialization failed. */
const LabelledValue = ({ of, part }) => html`
  ${of[`${part}Error`] && html`<${Badge} tone="warning">not decoded<//> `}<${InlineValue} of=${of} part=${part} />${of[`${part}Format`] && of[`${part}Format`] !== 'connect' && html` <small>${of[`${part}Format`]}</small>`}`;

/** Renders a header value. Binary integers are detected by the same rule that the node applies to keys and values. */
function HeaderValue({ of }) {
  const all = bytesOf(of, 'value');
  if ((all.length === 4 || all.length === 8) && (all[0] === 0 || all[0] === 0xff)) {
    const view = new DataView(all.buffer);
    return html`${String(all.length === 4 ? view.getInt32(0) : view.getBigInt64(0))} <small>${all.length === 4 ? 'int' : 'long'}</small>`;
  }
  if (all.length <= HIGHLIGHT_MAX) return html`<${InlineValue} of=${of} part="value" length=${Infinity} />`;
  return of.value ? html`<${Code} of=${of.value} />` : html`<${Bytes} of=${all} />`;
}

/** Renders a key or value, with a button for each format in which it can be displayed. */
function Part({ part, raw, decoded }) {
  const schema = decoded[`${part}Schema`];
  const format = decoded[`${part}Format`];
  const [size, views] = useMemo(() => {
    const all = bytesOf(raw, part);
    const text = raw[part];
    return [
      all.length,
      [
        schema && [schema.type === 'JSON' ? 'JSON Schema' : words(schema.type), html`<${Code} of=${indented(decoded[part])} />`],
        format === 'connect'
          ? ['Row', html`<${Code} of=${indented(decoded[part])} />`]
          : format && [words(format.toUpperCase()), html`<${Code} of=${decoded[part]} />`],
        !schema && isJson(text) && ['JSON', html`<${Code} of=${indented(text)} />`],
        text !== undefined && ['Text', html`<${Code} of=${text} />`],
        ['Bytes', html`<${Bytes} of=${all} />`],
      ].filter(Boolean),
    ];
  }, [raw]);
  const [chosen, choose] = useState(0);
  return html`
    <div class="heading">
      <span><b>${part === 'key' ? 'Key' : 'Value'}</b> <span class="muted">${bytes(size)}${schema && `, schema ${schema.id}`}${schema?.message && `, message ${schema.message}`}</span></span>
      <span class="choice">${views.map(([label], i) => html`<button aria-pressed=${i === chosen} onClick=${() => choose(i)}>${label}</button>`)}</span>
    </div>
    ${decoded[`${part}Error`] && html`<p class="notice warning">Not decoded: ${decoded[`${part}Error`]}</p>`}
    ${views[chosen][1]}`;
}

function RecordDetails({ record, decoding }) {
  const { result, failure } = useAsync(async () => {
    const raw = await fetchRecord(record);
    const isDecoded = Object.keys(record).some(field => /(Schema|Format|Error)$/.test(field));
    return { raw, decoded: isDecoded ? await fetchRecord(record, decoding) : raw };
  }, []);
  if (!result) return html`<div class="record-details"><${Failure} of=${failure} /></div>`;
  const { raw } = result;
  return html`
    <div class="record-details">
      ${record.transaction && html`<p class="notice warning">${TRANSACTIONS[record.transaction]}</p>`}
      ${['key', 'value'].map(part => raw[part] !== null && html`<${Part} part=${part} ...${result} />`)}
      ${
        raw.headers &&
        html`
        <b>Headers</b>
        <dl class="headers">${raw.headers.map(header => html`<dt><${Text} of=${header.key} /></dt><dd><${HeaderValue} of=${header} /></dd>`)}</dl>`
      }
      <div class="actions">
        ${isDeadLetter(raw) && html`<${Resend} label="Send back" records=${[raw]} />`}
        <${ProduceAgain} record=${raw} />
        <${Produce} label="Edit a copy" topic=${raw.topic} ...${result} />
        ${raw.key !== null && html`<${Tombstone} record=${raw} />`}
        <a href=${path`#/topics/${raw.topic}/records?partition=${raw.partition}&from=${raw.offset}` + (raw.transaction ? '&uncommitted=true' : '')}>Link to this record</a>
      </div>
    </div>`;
}

/** Renders a chosen field. An absent field is left empty, and a string loses its quotes. */
function Cell({ name, json }) {
  const text = json?.startsWith('"') && isJson(json) ? JSON.parse(json) : unescaped(json ?? '').replace(/^"/, '');
  return html`<code class="cell" data-label=${name} title=${text}>${json === 'null' ? html`<i class="muted">null</i>` : html`<${Text} of=${text} />`}</code>`;
}

function Summary({ record, columns }) {
  const hasCells = record.columns?.some(json => json !== null);
  const transaction =
    record.transaction && html`<${Badge} tone=${record.transaction === 'aborted' ? 'critical' : 'warning'}>${record.transaction}<//> `;
  const value = record.value === null ? html`<${Badge}>tombstone<//>` : html`<${LabelledValue} of=${record} part="value" />`;
  return html`
    <summary>
      <span class="muted">${timestamp(record.timestamp)}</span>
      <span class="muted">${record.partition} · ${record.offset}</span>
      <code>${hasCells && transaction}<${LabelledValue} of=${record} part="key" /></code>
      ${hasCells ? html`<span class="cells">${record.columns.map((json, i) => html`<${Cell} name=${columns[i]} json=${json} />`)}</span>` : html`<code>${transaction}${value}</code>`}
    </summary>`;
}

export function Record({ record, decoding, columns, onOpen }) {
  const [isOpen, setOpen] = useState(false);
  const line = useMemo(() => html`<${Summary} record=${record} columns=${columns} />`, [record]);
  const onToggle = ({ target, currentTarget }) => {
    if (target !== currentTarget) return;
    setOpen(target.open);
    if (target.open) onOpen();
  };
  return html`<details onToggle=${onToggle}>${line}${isOpen && html`<${RecordDetails} record=${record} decoding=${decoding} />`}</details>`;
}
