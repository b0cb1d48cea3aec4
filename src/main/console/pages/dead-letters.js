// Lists the failed jobs of a share group, newest first, and sends them back to the group.

import { GroupHeader } from '../components/group-header.js';
import { Failure } from '../components/layout.js';
import { Resend, useResent } from '../components/produce.js';
import { InlineValue } from '../components/record.js';
import { actions, Table } from '../components/table.js';
import { get, v3 } from '../lib/api.js';
import { count, number, time } from '../lib/format.js';
import { html, useEffect, useMemo, useState } from '../lib/html.js';
import { useAsync, useLive } from '../lib/live.js';
import { path } from '../lib/route.js';
import { Search } from '../lib/search.js';

const TOPIC_SETTING = 'errors.deadletterqueue.topic.name';
const AUTOMATIC = '__dlq.';
const SHOWN_CHARACTERS = 80;

/** Returns a header that the node has added to a dead letter. */
const fact = (record, name) => record.headers.findLast(({ key }) => key === `__dlq.errors.${name}`)?.value ?? '';

const recordLink = (topic, partition, offset, text) =>
  html`<a href=${path`#/topics/${topic}/records?partition=${partition}&from=${offset}`}>${text}</a>`;

function job(record) {
  const [topic, partition, offset] = ['topic', 'partition', 'offset'].map(name => fact(record, name));
  return recordLink(topic, partition, offset, `${topic}-${partition} · ${offset}`);
}

const payload = part => record =>
  record.key === null && record.value === null
    ? html`<i class="muted">not copied</i>`
    : html`<code class="clipped"><${InlineValue} of=${record} part=${part} length=${SHOWN_CHARACTERS} /></code>`;

const STATUSES = { new: 'Not sent back', sending: 'Being sent back', unconfirmed: 'May have been sent back', sent: 'Sent back' };

const columns = ({ statusOf, refresh }) => [
  { label: 'Failed', cell: row => recordLink(row.topic, row.partition, row.offset, time(row.timestamp)) },
  { label: 'Job', cell: job },
  {
    label: 'Cause',
    cell: row => html`<span class="wrap-text">${[fact(row, 'cause'), fact(row, 'message')].filter(Boolean).join(': ')}</span>`,
  },
  { label: 'Attempts', isNumber: true, cell: row => fact(row, 'delivery.count') },
  { label: 'Key', cell: payload('key') },
  { label: 'Value', cell: payload('value') },
  { label: 'Status', cell: row => STATUSES[statusOf(row)] ?? '–' },
  actions(row => statusOf(row) !== 'sent' && html`<${Resend} label="Send back" variant="plain" records=${[row]} onSent=${refresh} />`),
];

/** @param {{version: any}} properties `version` changes when the group writes a dead letter */
function Letters({ group, topic, version }) {
  const [, redraw] = useState();
  const search = useMemo(() => new Search({ topic, header: `__dlq.errors.group=${group}`, decode: true }, () => redraw({})), []);
  useEffect(() => () => search.close(), []);
  useEffect(() => void (search.ranges.length ? search.follow() : search.more()), [version]);
  const { records, remaining, unavailablePartitions } = search;
  const resent = useResent(topic, records);
  return html`
    <div class="toolbar">
      <p class="muted grow">${count(records.length, 'dead letter')} shown from <a href=${path`#/topics/${topic}/records`}>${topic}</a>.</p>
      ${resent.unsent.length > 0 && html`<${Resend} label="Send ${number(resent.unsent.length)} back" records=${resent.unsent} onSent=${resent.refresh} />`}
    </div>
    <${Failure} of=${search.failure} />
    ${unavailablePartitions.length > 0 && html`<p class="notice warning" role="status">Not searched because there is no leader: ${count(unavailablePartitions.length, 'partition')}.</p>`}
    ${
      search.ranges.length > 0 &&
      html`
      <${Table} label="Dead letters" columns=${columns(resent)} rows=${records} id=${row => `${row.partition} ${row.offset}`}>
        ${remaining ? 'Nothing found so far.' : 'No dead letters.'}
      <//>`
    }
    ${remaining > 0 && html`<div class="pager"><span class="muted">${number(remaining)} not searched yet</span><button onClick=${() => search.more()}>Older dead letters</button></div>`}`;
}

/** Returns the name of a source's automatic dead-letter topic, if that exists. */
async function automaticTopic(source) {
  const { topics } = await get('/live/topics', { follow: 'false', internal: true, filter: AUTOMATIC + source, limit: 1 });
  return topics.rows.find(row => row.name === AUTOMATIC + source)?.name;
}

/** Lists the topic that the group names, and the automatic topics of its sources, which exist only once a job has failed. */
function Content({ name, view }) {
  const { result, failure } = useAsync(() => get(v3(path`/consumer-groups/${name}/configs/${TOPIC_SETTING}`)), [view.metadata_index]);
  const sources = view.group.topics;
  const existing = useAsync(
    async () => (await Promise.all(sources.map(automaticTopic))).filter(Boolean),
    [view.metadata_index, String(sources)],
  );
  if (!result || !existing.result) return html`<${Failure} of=${failure ?? existing.failure} />`;
  const { dead_lettered, lost } = view.group.jobs ?? {};
  const topics = [...(result.value && !result.value.startsWith(AUTOMATIC) ? [result.value] : []), ...existing.result];
  return html`
    ${!result.value && html`<p class="notice warning">This group discards its failed jobs. To keep them, reset <a href=${path`#/groups/${name}/settings?filter=deadletter`}>${TOPIC_SETTING}</a>.</p>`}
    ${topics.map(topic => html`<${Letters} key=${topic} group=${name} topic=${topic} version=${`${dead_lettered} ${lost}`} />`)}
    ${topics.length === 0 && html`<div class="card empty">No dead letters.</div>`}`;
}

export default function DeadLetters({ name }) {
  const live = useLive(path`/live/groups/${name}`, { limit: 1 });
  return html`
    <${GroupHeader} name=${name} tab="/dead-letters" live=${live} />
    ${live.view && html`<${Content} name=${name} view=${live.view} />`}`;
}
