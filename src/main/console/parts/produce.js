// The ways to write from the console: a new record, one again, a tombstone, and dead letters back to where they came from.
import { html } from '../lib/html.js';
import { path } from '../lib/address.js';
import { ask, v3 } from '../lib/api.js';
import { count, toBase64 } from '../lib/format.js';
import { isJson } from './code.js';
import { Action, Field } from './form.js';
import { Table } from './table.js';

const FORMATS = [['STRING', 'Text or JSON'], ['BINARY', 'Bytes in Base64'], ['SCHEMA', 'JSON, by schema']];

/** The bytes of the key or value of a record, or of a header; null where it has none. */
export const base64Of = (record, part) => record[`${part}Base64`] ?? (record[part] === null ? null : toBase64(record[part]));

/** As Kafka Connect, Kafka Streams and Spring mark them. */
export const isDeadLetter = record => record.headers?.some(({ key }) => /^(__(connect|streams)\.errors\.topic|(kafka_dlt-|kafka_|x-)original-topic|(dead-letter|delayed-retry)-topic)$/.test(key));

/** A key or value of a request, as JSON text: what the user wrote is not parsed, or large integers would be rounded. */
function data(format, text, schema) {
  if (format !== 'SCHEMA') return JSON.stringify({ type: format, data: text });
  if (!isJson(text)) throw new Error('What is to be written by a schema must be JSON');
  return `{${schema ? `"schema_id": ${schema.id}` : '"subject_name_strategy": "TOPIC_NAME"'}, "data": ${text}}`;
}

async function produce(topic, { partition, key, value, headers = [] }) {
  const body = `{"partition_id": ${partition}, "headers": ${JSON.stringify(headers)}, "key": ${key}, "value": ${value}}`;
  const receipt = await ask('POST', v3(path`/topics/${topic}/records`), { body });
  if (receipt.error_code !== 200) throw new Error(receipt.message);
  return `Written to partition ${receipt.partition_id} at offset ${receipt.offset}`;
}

/** A form for a record; one that is given, `raw` and `decoded`, is what it begins with. */
export function Produce({ topic, label, look, raw = {}, decoded = {} }) {
  const format = part => (decoded[`${part}Schema`] ? 'SCHEMA' : `${part}Base64` in decoded ? 'BINARY' : 'STRING');
  const text = part => decoded[`${part}Base64`] ?? decoded[part] ?? '';
  // Inputs drop or change line breaks, and an empty key looks like none: what is not touched keeps its bytes.
  const shown = { key: text('key').replace(/[\r\n]/g, ''), value: text('value').replace(/\r\n?/g, '\n') };
  const entered = (part, fields) => {
    const isKept = raw.topic && raw[part] !== null && fields[part] === shown[part] && fields[`${part}Format`] === format(part);
    if (isKept) return data('BINARY', base64Of(raw, part));
    return part === 'key' && fields.key === '' ? null : data(fields[`${part}Format`], fields[part], decoded[`${part}Schema`]);
  };
  // A header whose line is not touched keeps its bytes, whatever they are.
  const kept = (raw.headers ?? []).map(header => [`${header.key}=${header.valueBase64 ?? header.value ?? ''}`.replace(/[\r\n]/g, ' '), { name: header.key, value: base64Of(header, 'value') }]);
  const header = line => {
    const [, name, value] = /^([^=]*)=?(.*)$/s.exec(line);
    return new Map(kept).get(line) ?? { name, value: toBase64(value) };
  };
  const submit = fields => produce(topic, {
    partition: fields.partition === '' ? null : Number(fields.partition),
    key: entered('key', fields),
    value: fields.tombstone ? null : entered('value', fields),
    headers: fields.headers.split(/\r?\n/).filter(Boolean).map(header),
  });
  return html`
    <${Action} label=${label} look=${look} title="Produce to ${topic}" submit="Produce" onSubmit=${submit}>
      <${Field} label="Key" name="key" value=${shown.key} placeholder="none" />
      <${Field} label="Value" name="value" value=${shown.value} rows="7" />
      <label class="check"><input type="checkbox" name="tombstone" defaultChecked=${raw.value === null} />No value: a tombstone</label>
      <div class="fields">
        <${Field} label="The key is" name="keyFormat" value=${format('key')} options=${FORMATS} />
        <${Field} label="The value is" name="valueFormat" value=${format('value')} options=${FORMATS} />
        <${Field} label="Partition" name="partition" value=${raw.partition} type="number" min="0" placeholder="by key" />
      </div>
      <${Field} label="Headers" name="headers" value=${kept.map(([line]) => line).join('\n')} rows="2" placeholder="name=value, one a line" />
    <//>`;
}

export function Tombstone({ record }) {
  const submit = () => produce(record.topic, { partition: record.partition, key: data('BINARY', base64Of(record, 'key')), value: null });
  return html`
    <${Action} label="Tombstone" title="Write a tombstone for this key" submit="Write tombstone" isDangerous onSubmit=${submit}>
      <p>A record with this key and no value goes to partition ${record.partition}. Where the topic is compacted, that deletes the key.</p>
    <//>`;
}

async function resend(topic, records, to, dry_run) {
  const body = { topic, to, dry_run, records: records.map(({ partition, offset }) => ({ partition, offset })) };
  return (await ask('POST', '/records:resend', { body })).records;
}

export function ProduceAgain({ record }) {
  const submit = async () => {
    const [{ to, error }] = await resend(record.topic, [record], 'same', false);
    if (error) throw new Error(error);
    return `Written to partition ${to.partition} at offset ${to.offset}`;
  };
  return html`
    <${Action} label="Produce again" onSubmit=${submit}>
      <p>The same key, value and headers go to the end of partition ${record.partition} once more, byte for byte.</p>
    <//>`;
}

const RETURNED = [
  { label: 'Record', cell: row => `${row.partition} · ${row.offset}` },
  { label: 'Goes to', cell: ({ to }) => (to ? `${to.topic}-${to.partition}` : 'nowhere') },
  { label: 'What went wrong', cell: row => html`<span class="wraps">${row.error ?? row.cause}</span>` },
];

/** Sends those that the preview has shown, whatever has come since. */
export function SendBack({ label, records }) {
  const { topic } = records[0];
  const preview = {
    ask: () => resend(topic, records.toSorted((one, other) => one.offset - other.offset), 'origin', true),
    show: rows => html`<${Table} label="Dead letters" columns=${RETURNED} rows=${rows} id=${row => `${row.partition} ${row.offset}`} />`,
  };
  const submit = async (_, previewed) => {
    const sent = await resend(topic, previewed, 'origin', false);
    const refused = sent.filter(each => each.error);
    const done = `Sent ${count(sent.length - refused.length, 'record')} back`;
    return refused.length ? `${done}, but not ${refused.length}: ${refused[0].error}` : done;
  };
  return html`
    <${Action} label=${label} title="Send dead letters back" submit="Send back" preview=${preview} onSubmit=${submit}>
      <p>Each goes to the end of the partition that it came from, where all readers get it again. There it is the newest record of its key. It stays here, too.</p>
    <//>`;
}
