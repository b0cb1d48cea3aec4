// Shows a pipeline's tasks and topics, and its dead letters grouped by cause.

import { Action, Delete } from '../components/form.js';
import { Failure, Figures, Header, Section, Status } from '../components/layout.js';
import { CAUSE, delay, PipelineSettings, STATUS_COLUMNS, WorkerMessage } from '../components/pipeline.js';
import { Resend, useResent } from '../components/produce.js';
import { actions, figure, Table } from '../components/table.js';
import { get, requestJson } from '../lib/api.js';
import { bytes, number, rate, words } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useAsync, usePolled } from '../lib/live.js';
import { navigate, path, search } from '../lib/route.js';

const DEAD_LETTERS_MAX = 200;
const PARTS = [{ label: 'Name', cell: row => row.name }, { label: 'Worker', cell: row => row.worker }, ...STATUS_COLUMNS, CAUSE];
const causeColumns = onSent => [
  figure('Records', 'count'),
  { ...CAUSE, label: 'Cause' },
  actions(row => html`<${Resend} label="Send ${number(row.count)} back" records=${row.records} onSent=${onSent} />`),
];

const header = (record, name) => record.headers?.findLast(({ key }) => key === `__connect.errors.${name}`)?.value ?? '';

/** Returns the message of the root cause. The outer exceptions only identify the stage that failed. */
const causeOf = record =>
  header(record, 'exception.stacktrace')
    .split('\nCaused by: ')
    .at(-1)
    .split('\n')[0]
    .replace(/^[\w.$]+: /, '')
    .slice(0, 400);

/** Returns the cause with IDs and values masked, so that dead letters are grouped in the same way as by `connect errors`. */
const kindOf = record => causeOf(record).replace(/(?<!\w)'[^']*'|\b\d+\b/g, '*');

function DeadLetters({ of: { name, dead_letter_topic: topic, dead_letters } }) {
  const { result, failure } = useAsync(
    async () => (dead_letters ? get('/records', { topic, limit: DEAD_LETTERS_MAX }) : { records: [] }),
    [topic, dead_letters],
  );
  const ownRecords = result?.records.filter(record => header(record, 'connector.name') === name) ?? [];
  const { unsent, refresh } = useResent(topic, ownRecords);
  const rows = Array.from(Map.groupBy(unsent, kindOf), ([kind, records]) => ({
    kind,
    records,
    count: records.length,
    cause: causeOf(records[0]),
  }));
  return html`
    <${Section} title="Dead letters" actions=${html`<a href=${path`#/topics/${topic}/records`}>Browse ${topic}</a>`}>
      <${Failure} of=${failure} />
      ${result && html`<${Table} label="Causes" columns=${causeColumns(refresh)} rows=${rows.sort((one, other) => other.count - one.count)} id=${row => row.kind}>None.<//>`}
      ${
        ownRecords.length > 0 &&
        html`
        <p class="muted">
          ${result.next && `Showing the last ${number(ownRecords.length)}. `}${unsent.length < ownRecords.length && `${number(ownRecords.length - unsent.length)} sent back, and not listed. `}
          <code>bin/milena connect errors ${name} --retry</code> sends all dead letters back, and removes them from their topic.
        </p>`
      }
    <//>`;
}

function healthFigures(pipeline) {
  const retained = pipeline.health.slot_retained_bytes;
  return [['Delay', delay(pipeline)], ...(retained < 0 ? [] : [['Retained log', bytes(retained), 'for its PostgreSQL slot']])];
}

export default function Pipeline({ name, query: { group } }) {
  const live = usePolled('/pipelines', { group });
  const pipeline = live.view?.pipelines.find(each => each.name === name);
  const all = `#/pipelines${search({ group })}`;
  const send = (method, body) => requestJson(method, path`/pipelines/${name}`, { query: { group }, body });
  const action = (label, description) => html`
    <${Action} label=${label} title="${label} ${name}" isDangerous=${label === 'Reset'} onSubmit=${() => send('POST', { action: label.toLowerCase() })}><p>${description}</p><//>`;
  return html`
    <${Header} title=${name} parent=${[all, 'Pipelines']} note=${pipeline?.connector && `${pipeline.connector}, a ${pipeline.type}`}>
      ${
        pipeline &&
        html`
        ${
          pipeline.parts.some(({ state }) => state === 'PAUSED' || state === 'STOPPED')
            ? action('Resume', 'The pipeline continues from where it stopped.')
            : action('Pause', 'The pipeline stops processing records until you resume it.')
        }
        ${action('Restart', 'The connector and its tasks restart and continue from their current offsets.')}
        ${action('Reset', 'The offsets of the pipeline are deleted, and it copies all data again.')}
        <${Delete} kind="pipeline" name=${name} onDelete=${() => send('DELETE').then(() => navigate(all))}>The pipeline's settings will be deleted. Its topics are retained. So are its offsets, unless it has created a PostgreSQL replication slot, which is dropped.<//>`
      }
    <//>
    <${Status} of=${live} />
    ${live.view && !pipeline && html`<div class="card empty">No worker is running a pipeline with this name.</div>`}
    ${
      pipeline &&
      html`
      <${Figures} of=${[['State', words(pipeline.state)], ['Rate', rate(pipeline.rate)], ['Records', number(pipeline.records), 'since its tasks started'], ['Skipped', number(pipeline.skipped), 'since it was created'], ...healthFigures(pipeline)]} />
      ${pipeline.health.warnings.map(warning => html`<p class="notice warning"><${WorkerMessage} of=${warning} /></p>`)}
      ${pipeline.note && html`<p class="muted"><${WorkerMessage} of=${pipeline.note} /></p>`}
      <${Section} title="Tasks"><${Table} label="Tasks" columns=${PARTS} rows=${pipeline.parts} id=${row => row.name}>No task has started yet.<//><//>
      ${
        pipeline.topics.length > 0 &&
        html`
        <${Section} title="Topics"><p class="links">${pipeline.topics.map(topic => html`<a href=${path`#/topics/${topic}/records`}>${topic}</a>`)}</p><//>`
      }
      ${pipeline.dead_letter_topic && html`<${DeadLetters} of=${pipeline} />`}
      ${pipeline.connector && html`<${PipelineSettings} name=${name} group=${group} />`}`
    }`;
}
