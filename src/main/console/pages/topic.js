// Shows a topic's partitions, replicas, producers and consumers.

import { GROUP, lagColumns, REPLICAS } from '../components/columns.js';
import { Action, Delete, Field } from '../components/form.js';
import { Badge, Figures, Section } from '../components/layout.js';
import { actions, figure, Table } from '../components/table.js';
import { TopicHeader } from '../components/topic-header.js';
import { requestJson, session, v3 } from '../lib/api.js';
import { ago, byteRate, bytes, count, number, rate } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { navigate, path } from '../lib/route.js';

function Move({ topic, of: { partition, replicas, removing } }) {
  const submit = async ({ nodes }) => {
    const resource = v3(path`/topics/${topic}/partitions/${partition}`);
    await requestJson('PUT', `${resource}/reassignment`, { body: { replicas: nodes.match(/\d+/g).map(Number) } });
    await requestJson('POST', `${resource}/leader:elect`);
    return `Reassigning partition ${partition} to ${nodes}`;
  };
  return html`
    <${Action} label="Move" variant="plain" title="Move ${topic}-${partition}" onSubmit=${submit}>
      <${Field} label="Replica nodes, leader first" name="nodes" value=${replicas.filter(node => !removing.includes(node)).join(', ')}
        required pattern="\\s*\\d[\\d,\\s]*" hint="Reordering the nodes changes only the leader. New replicas copy the log first, without interrupting clients." />
    <//>`;
}

function ChangeReplicationFactor({ of: { name, replication_factor } }) {
  const submit = async ({ factor }) => {
    await requestJson('PUT', path`/cluster/topics/${name}/replication-factor`, { body: { replication_factor: Number(factor) } });
    return `Changing the replication factor to ${factor}`;
  };
  return html`
    <${Action} label="Change replication" onSubmit=${submit}>
      <${Field} label="Replication factor" name="factor" type="number" min="1" value=${replication_factor} required
        hint="New replicas copy their records in the background. The Cluster page shows the progress. Before you lower the factor, verify the replicas with bin/milena scrub --start --wait." />
    <//>`;
}

const partitionColumns = topic => [
  { label: 'Partition', cell: ({ partition }) => html`<a href=${path`#/topics/${topic}/records?partition=${partition}`}>${partition}</a>` },
  { label: 'Leader', cell: ({ leader }) => (leader < 0 ? html`<${Badge} tone="critical">none<//>` : `Node ${leader}`) },
  REPLICAS,
  figure('First offset', 'start_offset'),
  figure('Next offset', 'end_offset'),
  figure('Size', 'size_bytes', bytes),
  figure('Records in', 'records_in', rate),
  actions(row => session.may_describe_cluster && html`<${Move} topic=${topic} of=${row} />`),
];

function activity({ writes, rejected, rejection }) {
  if (rejected) return html`<${Badge} tone="warning">${count(rejected, 'write')} rejected<//> ${rejection}`;
  return writes ? 'writes' : 'reads';
}

const clientColumns = nowMs => [
  { label: 'Client', cell: row => row.client_id || '(no id)' },
  { label: 'Activity', cell: activity },
  { label: 'From', cell: ({ user, host }) => (user === 'ANONYMOUS' ? host : `${user} at ${host}`) },
  figure('Rate', 'bytes', byteRate),
  { label: 'Last active', isNumber: true, cell: row => ago(row.last_ms, nowMs) },
];

const restorePoint = (ms, nowMs) => (ms ? html`restore point ${ago(ms, nowMs)}` : 'no restore point yet');

const Details = ({ view: { topic, tier, partitions, groups, clients, at_ms } }) => html`
  <${Figures} of=${[
    ['Offsets', number(topic.records), `in ${count(topic.partitions, 'partition')}`],
    [tier ? 'On disk' : 'Size', bytes(topic.size_bytes), `× ${count(topic.replication_factor, 'replica')}`],
    ...(tier ? [['In the bucket', bytes(tier.remote_bytes), restorePoint(tier.restore_point_ms, at_ms)]] : []),
    ['In', rate(topic.records_in), byteRate(topic.bytes_in)],
    ['Out', byteRate(topic.bytes_out)],
  ]} />
  <${Section} title="Partitions">
    <${Table} label="Partitions" columns=${partitionColumns(topic.name)} page=${partitions} id=${row => row.partition} />
  <//>
  <${Section} title="Consumer groups">
    <${Table} label="Groups" columns=${[...GROUP, figure('Members', 'members'), ...lagColumns(at_ms)]} rows=${groups} id=${row => row.name}>
      No group has committed an offset for this topic.
    <//>
  <//>
  ${
    session.may_describe_cluster &&
    html`
    <${Section} title="Clients">
      <${Table} label="Clients" columns=${clientColumns(at_ms)} rows=${clients} id=${row => [row.client_id, row.user, row.host, row.writes].join()}>
        No client has produced or consumed records recently.
      <//>
    <//>`
  }`;

export default function Topic({ name, query }) {
  const live = useLive(path`/live/topics/${name}`, { offset: query.offset });
  const resource = v3(path`/topics/${name}`);
  const more = live.view?.topic.partitions + 1;
  const stores = live.view?.stores;
  const addPartitions = html`
    <${Action} label="Add partitions" onSubmit=${({ all }) => requestJson('PATCH', resource, { body: { partitions_count: Number(all) } })}>
      <${Field} label="Total number of partitions" name="all" type="number" min=${more} value=${more} required
        hint="This cannot be undone, and it changes which partition each key maps to." />
    <//>`;
  const deletion = html`
    <${Delete} kind="topic" name=${name} onDelete=${() => requestJson('DELETE', resource).then(() => navigate('#/topics'))}>All records in this topic will be permanently deleted.<//>`;
  return html`
    <${TopicHeader} name=${name} tab="" live=${live}>
      ${!stores && addPartitions}
      ${live.view && session.may_describe_cluster && html`<${ChangeReplicationFactor} of=${live.view.topic} />`}
      ${!stores && deletion}
    <//>
    ${stores && html`<p>This topic stores ${stores}, so the console does not delete it or add partitions to it.</p>`}
    ${live.view && html`<${Details} view=${live.view} />`}`;
}
