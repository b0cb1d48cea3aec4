// Forms that produce records: a new record, a copy of a record, a tombstone, and dead letters sent back to their source topic.

import { get, requestJson, v3 } from '../lib/api.js';
import { count, fromBase64, toBase64 } from '../lib/format.js';
import { html, useRef, useState } from '../lib/html.js';
import { useAsync } from '../lib/live.js';
import { path } from '../lib/route.js';
import { indented, isJson } from './code.js';
import { Action, announce, Field } from './form.js';
import { Table } from './table.js';

/** The node's serializers and deserializers for data that is not text. */
export const BINARY_FORMATS = [
  ['long', 'Long (8 bytes)'],
  ['int', 'Int (4 bytes)'],
  ['short', 'Short (2 bytes)'],
  ['double', 'Double (8 bytes)'],
  ['float', 'Float (4 bytes)'],
  ['uuid', 'UUID (16 bytes)'],
  ['hex', 'Hexadecimal'],
  ['base64', 'Bytes in Base64'],
];

/** Form fields cannot hold a carriage return, and the key field cannot hold any line break. The crlf and escaped formats preserve them. */
const FORMATS = [
  ['string', 'Text or JSON'],
  ['crlf', 'Text with CRLF line endings'],
  ['escaped', 'Text in quotes, with \\n escapes'],
  ...BINARY_FORMATS,
];

/** The formats whose text only encodes the data, and must not be stored in its place. */
const ENCODED = ['base64', 'hex', 'escaped'];

/** Returns the key or value of a record or header in Base64, or null if it is null. */
export const base64Of = (record, part) => record[`${part}Base64`] ?? (record[part] === null ? null : toBase64(record[part]));

/** Checks for the headers that Kafka Connect, Kafka Streams, share groups and Spring add to dead letters. */
export const isDeadLetter = record =>
  record.headers?.some(({ key }) =>
    /^(__(connect|streams|dlq)\.errors\.topic|(kafka_dlt-|kafka_|x-)original-topic|(dead-letter|delayed-retry)-topic)$/.test(key),
  );

const isFromShareGroup = record => record.headers?.some(({ key }) => key === '__dlq.errors.group');

/** Checks whether a format refers to a schema. Such a format is the JSON field that identifies the schema in a produce request. */
const isSchema = format => format.startsWith('"');

/** Returns a key or value of a produce request as JSON text. The user's JSON is embedded verbatim so that large integers are not rounded. `original` is the Base64 of the data that was edited. */
function data(format, text, original = null) {
  if (isSchema(format)) {
    if (!isJson(text)) throw new Error('Data that is serialized with a schema must be valid JSON');
    return `{"serializer": "schema", ${format}, "original": ${JSON.stringify(original)}, "data": ${text}}`;
  }
  if (format === 'crlf') return data('string', text.replace(/\r?\n/g, '\r\n'));
  if (format !== 'escaped') return JSON.stringify({ serializer: format, data: text });
  if (!isJson(text) || typeof JSON.parse(text) !== 'string')
    throw new Error('Text with escapes must be a JSON string, such as "two\\nlines"');
  return data('string', JSON.parse(text));
}

/** Returns the schemas for a topic's keys or values as [format, label]: first the copied record's schema, then the topic's subjects. */
function schemasOf(part, topic, subjects, decoded) {
  const id = decoded[`${part}Schema`]?.id;
  const byRecordName = subject => part === 'value' && /^(?!(key|value)$)[\w.]+$/.test(subject.slice(topic.length + 1));
  return [
    ...(id === undefined ? [] : [[`"schema_id": ${id}`, `JSON with schema ${id}`]]),
    ...[...subjects.filter(subject => subject === `${topic}-${part}`), ...subjects.filter(byRecordName)].map(subject => [
      `"subject": ${JSON.stringify(subject)}`,
      `JSON with schema ${subject}`,
    ]),
  ];
}

/** Returns the stored text of data with a JSON Schema if it has line breaks, which its decoded text lacks. */
function multilineJson(raw, part) {
  const bytes = fromBase64(base64Of(raw, part));
  const framing = { 0: 5, 1: 17 }[bytes[0]] ?? 0; // A schema ID or a GUID, unless that is in a header.
  const text = new TextDecoder().decode(bytes.subarray(framing)).trim().replaceAll('\r\n', '\n');
  return text.includes('\n') ? text : undefined;
}

/** Returns the initial format and text of a key or value in the form. Together they represent its bytes exactly. */
function editable(part, raw, decoded, schemas) {
  // The key field holds one line.
  const text = (part === 'value' && decoded.valueSchema?.type === 'JSON' ? multilineJson(raw, part) : undefined) ?? decoded[part] ?? '';
  if (decoded[`${part}Schema`] || (!text && !(`${part}Base64` in decoded))) return [schemas[0]?.[0] ?? 'string', text];
  if (`${part}Base64` in decoded) return ['base64', decoded[`${part}Base64`]];
  if (decoded[`${part}Format`]) return [decoded[`${part}Format`], text];
  if (!(part === 'key' ? /[\r\n]/ : /\r/).test(text)) return ['string', text];
  return part === 'value' && !/\r(?!\n)|(?<!\r)\n/.test(text) ? ['crlf', text.replaceAll('\r', '')] : ['escaped', JSON.stringify(text)];
}

/** Returns whether a line was probably meant as `name: value`. */
const looksLikeHttp = (name, equals) => (equals ? /:\s/ : /:/).test(name);

/** Formats a header as one line of the form: `name` for a null value, and `name=base64:...` for a value that is not single-line text. A name that a line could not hold is a JSON string. */
function headerLine(header) {
  const isText = typeof header.value === 'string' && !/^base64:|\p{Cc}/u.test(header.value);
  const value = header.value === null ? '' : `=${isText ? header.value : `base64:${base64Of(header, 'value')}`}`;
  return (/^$|^"|[=\p{Cc}]/u.test(header.key) || looksLikeHttp(header.key, value) ? JSON.stringify(header.key) : header.key) + value;
}

function parseHeader(line) {
  const [, name, equals, base64, value] = /^("(?:[^"\\]|\\.)*"(?==|$)|[^=]*)(=(base64:)?)?(.*)$/s.exec(line);
  if (!name.startsWith('"') && looksLikeHttp(name, equals))
    throw new Error(`Write the header "${line}" as name=value. If the colon belongs to the name, put the name in double quotes`);
  return {
    name: name.startsWith('"') && isJson(name) ? JSON.parse(name) : name,
    value: equals ? (base64 ? value : toBase64(value)) : null,
  };
}

async function produce(topic, { partition, key, value, headers = [] }) {
  const body = `{"partition_id": ${partition}, "headers": ${JSON.stringify(headers)}, "key": ${key}, "value": ${value}}`;
  const receipt = await requestJson('POST', v3(path`/topics/${topic}/records`), { body });
  if (receipt.error_code !== 200) throw new Error(receipt.message);
  return `Written to partition ${receipt.partition_id} at offset ${receipt.offset}`;
}

/** A form that produces a record. If `raw` and `decoded` are given, the form is prefilled with that record. */
export function Produce({ topic, label, variant, raw = {}, decoded = {} }) {
  const [subjects, setSubjects] = useState([]);
  const [chosen, setChosen] = useState({});
  const [template, setTemplate] = useState('');
  const isPartitionTyped = useRef(false);
  const open = async () => {
    setChosen({});
    isPartitionTyped.current = false;
    try {
      const found = await get('/subjects', { subjectPrefix: `${topic}-` });
      setSubjects(found);
      const needsTemplate = !raw.topic && found.includes(`${topic}-value`);
      setTemplate(needsTemplate ? indented((await get(path`/subjects/${topic}-value/versions/latest/template`)).template) : '');
    } catch (failure) {
      announce(`Could not load the topic's schemas: ${failure.message}`);
    }
  };
  const [key, value] = ['key', 'value'].map(part => {
    const schemas = schemasOf(part, topic, subjects, decoded);
    // Connect's envelope is edited as a whole, because its consumers need the schema.
    const [format, text] = editable(part, raw, decoded[`${part}Format`] === 'connect' ? raw : decoded, schemas);
    return { part, schemas, format, text };
  });
  // An unedited key or value keeps its bytes, which also distinguishes an empty key from none.
  const entered = ({ part, format, text }, fields) => {
    const isCopy = raw.topic && raw[part] !== null;
    const isSameFormat = fields[`${part}Format`] === format;
    if (isCopy && fields[part] === text) {
      if (isSameFormat) return data('base64', base64Of(raw, part));
      if (ENCODED.includes(format))
        throw new Error(`The ${part} is still in its former format: enter it in the new format, or select the former one`);
    }
    const original = isCopy && isSameFormat && decoded[`${part}Schema`] ? base64Of(raw, part) : null;
    return part === 'key' && fields.key === '' ? null : data(fields[`${part}Format`], fields[part], original);
  };
  // The original partition belongs to the original key. Another key in it would escape compaction and ordering.
  const onKeyEdited = ({
    target: {
      form: { elements },
    },
  }) => {
    const isOriginal = elements.key.value === key.text && elements.keyFormat.value === key.format;
    if (!isPartitionTyped.current) elements.partition.value = isOriginal ? (raw.partition ?? '') : '';
  };
  const formatField = ({ part, schemas, format }) => html`
    <${Field} label="Format of the ${part}" name="${part}Format" value=${format} options=${[...schemas, ...FORMATS]}
      onInput=${onKeyEdited} onChange=${event => setChosen({ ...chosen, [part]: event.target.value })} />`;
  const warning = ({ part, schemas, format }) =>
    schemas.length > 0 &&
    !isSchema(chosen[part] ?? format) &&
    html`
    <p class="notice warning" role="alert">The ${part}s of this topic have a schema. Consumers that expect it will fail on a ${part} in this format.</p>`;
  const submit = fields =>
    produce(topic, {
      partition: fields.partition === '' ? null : Number(fields.partition),
      key: entered(key, fields),
      value: fields.tombstone ? null : entered(value, fields),
      headers: fields.headers
        .split(/\r?\n/)
        .filter(line => line.trim())
        .map(parseHeader),
    });
  return html`
    <${Action} label=${label} variant=${variant} title="Produce to ${topic}" submit="Produce" onOpen=${open} onSubmit=${submit}>
      <${Field} label="Key" name="key" value=${key.text} placeholder="none" onInput=${onKeyEdited} />
      <${Field} label="Value" name="value" value=${value.text || template} rows="7" onInput=${({ target }) => (target.form.elements.tombstone.checked = false)} />
      <label class="check"><input type="checkbox" name="tombstone" defaultChecked=${raw.value === null} />Null value (tombstone)</label>
      <div class="fields">
        ${[key, value].map(formatField)}
        <${Field} label="Partition" name="partition" value=${raw.partition} type="number" min="0" placeholder="by key" onInput=${() => (isPartitionTyped.current = true)} />
      </div>
      ${[key, value].map(warning)}
      <${Field} label="Headers" name="headers" value=${(raw.headers ?? []).map(headerLine).join('\n')} rows="2" placeholder="name=value or name=base64:AAAAKg==, one per line" />
    <//>`;
}

export function Tombstone({ record }) {
  const submit = () => produce(record.topic, { partition: record.partition, key: data('base64', base64Of(record, 'key')), value: null });
  return html`
    <${Action} label="Tombstone" title="Write a tombstone for this key" submit="Write tombstone" isDangerous onSubmit=${submit}>
      <p>This writes a record with this key and a null value to partition ${record.partition}. If the topic is compacted, the tombstone deletes the key.</p>
    <//>`;
}

const positions = records => records.map(({ partition, offset }) => ({ partition, offset }));

async function resend(topic, records, options) {
  return (await requestJson('POST', '/records:resend', { body: { topic, records: positions(records), ...options } })).records;
}

/**
 * Tracks which dead letters of one topic have been sent back.
 * @returns {{statusOf: (record) => string|undefined, unsent: object[], refresh: () => void}}
 */
export function useResent(topic, records) {
  const [version, setVersion] = useState(0);
  const body = { topic, records: positions(records) };
  const { result } = useAsync(
    async () => records.length > 0 && requestJson('POST', '/dead-letters:status', { body }),
    [JSON.stringify(body), version],
  );
  const statuses = new Map((result?.records ?? []).map(each => [`${each.partition} ${each.offset}`, each.status]));
  const statusOf = record => statuses.get(`${record.partition} ${record.offset}`);
  return { statusOf, unsent: records.filter(record => statusOf(record) !== 'sent'), refresh: () => setVersion(version + 1) };
}

export function ProduceAgain({ record }) {
  const submit = async () => {
    const [{ to, error }] = await resend(record.topic, [record], { to: 'same' });
    if (error) throw new Error(error);
    return `Written to partition ${to.partition} at offset ${to.offset}`;
  };
  return html`
    <${Action} label="Produce again" onSubmit=${submit}>
      <p>This appends an exact copy of the key, value and headers to partition ${record.partition}.</p>
    <//>`;
}

const RESEND_COLUMNS = [
  { label: 'Record', cell: row => `${row.partition} · ${row.offset}` },
  { label: 'Destination', cell: ({ to }) => (to ? `${to.topic}-${to.partition}${to.group ? ` for ${to.group}` : ''}` : 'none') },
  { label: 'Error', cell: row => html`<span class="wrap-text">${row.error ?? row.cause}</span>` },
];

const CHOICES = [
  ['', 'Do not send them'],
  ['send', 'Send them anyway'],
];

/** Sends dead letters back to their source. Only those that the preview would send are sent, even if more have arrived since. */
export function Resend({ label, variant, records, onSent }) {
  const { topic } = records[0];
  const send = (letters, fields, dry_run) =>
    resend(topic, letters, {
      to: 'origin',
      dry_run,
      send_outdated: Boolean(fields.outdated),
      send_unconfirmed: Boolean(fields.unconfirmed),
    });
  const sendable = rows => rows.filter(row => row.to);
  const preview = {
    run: fields =>
      send(
        records.toSorted((one, other) => one.offset - other.offset),
        fields,
        true,
      ),
    show: rows =>
      html`<${Table} label="Dead letters" columns=${RESEND_COLUMNS} rows=${rows} id=${row => `${row.partition} ${row.offset}`} />`,
    isRejected: rows => sendable(rows).length === 0,
  };
  const submit = async (fields, previewed) => {
    const sent = await send(sendable(previewed), fields, false).finally(onSent);
    const failed = sent.filter(each => each.error);
    const done = `Sent ${count(sent.length - failed.length, 'record')} back`;
    if (failed.length === sent.length) throw new Error(`Nothing was sent back: ${failed[0].error}`);
    return failed.length ? `${done}; ${failed.length} failed: ${failed[0].error}` : done;
  };
  return html`
    <${Action} label=${label} variant=${variant} title="Send dead letters back" submit="Send back" preview=${preview} onSubmit=${submit}>
      <p>Each record is appended once to its source partition, where all consumers receive it again. It also remains in ${topic}.</p>
      ${records.some(isFromShareGroup) && html`<p>Of the share groups, only the one in which a job failed receives it.</p>`}
      <div class="fields">
        <${Field} label="Outdated letters" name="outdated" options=${CHOICES} hint="They may overwrite a later record with the same key." />
        <${Field} label="Unconfirmed letters" name="unconfirmed" options=${CHOICES} hint="An interrupted request may have sent them." />
      </div>
    <//>`;
}
