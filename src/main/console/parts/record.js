// One record: a line, and all of it when that is opened.
import { html, useMemo, useState } from '../lib/html.js';
import { path } from '../lib/address.js';
import { bytes, fromBase64, timestamp, words } from '../lib/format.js';
import { useAnswer } from '../lib/live.js';
import { whole } from '../lib/search.js';
import { Bytes, Code, Text, asHex, indented, isJson } from './code.js';
import { Badge, Failure } from './layout.js';
import { Produce, ProduceAgain, SendBack, Tombstone, base64Of, isDeadLetter } from './produce.js';

const LINE_MAX = 200;

/** The key or value of a record, or of a header, within a line. */
function Short({ of, part, length = LINE_MAX }) {
  const base64 = of[`${part}Base64`];
  if (base64 !== undefined) return html`<span class="literal">${asHex(fromBase64(base64).subarray(0, length / 3))}</span>`;
  if (of[part] === null) return html`<i class="muted">null</i>`;
  return of[part] ? html`<${Text} of=${of[part].slice(0, length)} />` : html`<i class="muted">empty</i>`;
}

/** The key or value in each way that it can be read. */
function Part({ part, raw, decoded }) {
  const schema = decoded[`${part}Schema`];
  const [size, ways] = useMemo(() => {
    const all = fromBase64(base64Of(raw, part));
    const text = raw[part];
    return [all.length, [
      schema && [schema.type === 'JSON' ? 'JSON Schema' : words(schema.type), html`<${Code} of=${indented(decoded[part])} />`],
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
    ${ways[chosen][1]}`;
}

function Opened({ record }) {
  const { answer, failure } = useAnswer(async () => {
    const raw = await whole(record, false);
    return { raw, decoded: record.keySchema || record.valueSchema ? await whole(record, true) : raw };
  }, []);
  if (!answer) return html`<div class="opened"><${Failure} of=${failure} /></div>`;
  const { raw } = answer;
  return html`
    <div class="opened">
      ${['key', 'value'].map(part => raw[part] !== null && html`<${Part} part=${part} ...${answer} />`)}
      ${raw.headers && html`
        <b>Headers</b>
        <dl class="headers">${raw.headers.map(header => html`<dt><${Text} of=${header.key} /></dt><dd><${Short} of=${header} part="value" length=${Infinity} /></dd>`)}</dl>`}
      <div class="actions">
        ${isDeadLetter(raw) && html`<${SendBack} label="Send back" records=${[raw]} />`}
        <${ProduceAgain} record=${raw} />
        <${Produce} label="Edit a copy" topic=${raw.topic} ...${answer} />
        ${raw.key !== null && html`<${Tombstone} record=${raw} />`}
        <a href=${path`#/topics/${raw.topic}/records?partition=${raw.partition}&from=${raw.offset}`}>Link to this record</a>
      </div>
    </div>`;
}

export function Record({ record, onOpen }) {
  const [isOpen, setOpen] = useState(false);
  const line = useMemo(() => html`
    <summary>
      <span class="muted">${timestamp(record.timestamp)}</span>
      <span class="muted">${record.partition} · ${record.offset}</span>
      <code><${Short} of=${record} part="key" /></code>
      <code>${record.value === null ? html`<${Badge}>tombstone<//>` : html`<${Short} of=${record} part="value" />`}</code>
    </summary>`, [record]);
  const toggled = ({ target, currentTarget }) => {
    if (target !== currentTarget) return;
    setOpen(target.open);
    if (target.open) onOpen();
  };
  return html`<details onToggle=${toggled}>${line}${isOpen && html`<${Opened} record=${record} />`}</details>`;
}
