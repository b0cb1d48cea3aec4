// Lists all topics, one page at a time.

import { topicLink } from '../components/columns.js';
import { Action, Field } from '../components/form.js';
import { Badge, Header, Status } from '../components/layout.js';
import { Filter, figure, paging, Switch, sorted, Table } from '../components/table.js';
import { requestJson, v3 } from '../lib/api.js';
import { byteRate, bytes, count, duration, rate } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { navigate, path } from '../lib/route.js';

const issueBadge = issue => issue && html`<${Badge} tone=${issue === 'under replicated' ? 'warning' : 'critical'}>${issue}<//>`;

/** The retention limits apply only if the cleanup policy includes delete. */
function retention({ configs }) {
  if (!configs?.['cleanup.policy'].includes('delete')) return '–';
  const [ms, size] = [configs['retention.ms'], configs['retention.bytes']].map(Number);
  return [ms >= 0 && duration(ms), size >= 0 && `${bytes(size)} per partition`].filter(Boolean).join(' or ') || 'unlimited';
}

const COLUMNS = [
  { label: 'Topic', sort: 'name', cell: row => html`${topicLink(row.name)} ${issueBadge(row.issue)}` },
  sorted(figure('Partitions', 'partitions')),
  figure('Replicas', 'replication_factor'),
  sorted(figure('Offsets', 'records')),
  sorted(figure('Size', 'size_bytes', bytes)),
  { label: 'Cleanup', cell: row => row.configs?.['cleanup.policy'] ?? '–' },
  { label: 'Retention', cell: retention },
  sorted(figure('Records in', 'records_in', rate)),
  sorted(figure('In', 'bytes_in', byteRate)),
  sorted(figure('Out', 'bytes_out', byteRate)),
];

async function create({ name, partitions, replicas, policy, retention }) {
  const body = {
    topic_name: name,
    partitions_count: Number(partitions) || undefined,
    replication_factor: Number(replicas) || undefined,
    configs: [
      { name: 'cleanup.policy', value: policy },
      { name: 'retention.ms', value: retention },
    ].filter(config => config.value),
  };
  await requestJson('POST', v3('/topics'), { body });
  navigate(path`#/topics/${name}`);
}

export default function Topics({ query }) {
  const live = useLive('/live/topics', { ...paging(query), internal: query.internal });
  const page = live.view?.topics;
  return html`
    <${Header} title="Topics" note=${page && count(page.total, 'topic')}>
      <${Action} label="New topic" variant="primary" submit="Create" onSubmit=${create}>
        <${Field} label="Name" name="name" required />
        <div class="fields">
          <${Field} label="Partitions" name="partitions" type="number" min="1" placeholder="default" />
          <${Field} label="Replicas" name="replicas" type="number" min="1" placeholder="default" />
          <${Field} label="Cleanup policy" name="policy" options=${[['', 'default'], ['delete', 'delete'], ['compact', 'compact']]} />
          <${Field} label="Retention" name="retention" placeholder="default, or 3d" pattern="-1|.*[a-z]" title="A duration with a unit, such as 12h or 3d, or -1 for no limit" />
        </div>
      <//>
    <//>
    <div class="toolbar"><${Filter} label="Filter topics" query=${query} /><${Switch} name="internal" query=${query}>Internal topics<//></div>
    <${Status} of=${live} />
    ${
      page &&
      html`
      <${Table} label="Topics" columns=${COLUMNS} page=${page} id=${row => row.name} order=${query.sort ?? 'name'}>
        ${query.filter ? 'No topics match the filter.' : html`No topics yet. Create one here, or run <code>echo hello | bin/milena produce greetings</code>`}
      <//>`
    }`;
}
