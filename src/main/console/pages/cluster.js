// The nodes, who leads what, and partitions on their way from one to another.
import { html } from '../lib/html.js';
import { path } from '../lib/address.js';
import { ask, get, session, v3 } from '../lib/api.js';
import { bytes, count, duration, number } from '../lib/format.js';
import { useAnswer, useLive } from '../lib/live.js';
import { NODE, REPLICAS, topicLink } from '../parts/columns.js';
import { Action } from '../parts/form.js';
import { Header, Section, Status } from '../parts/layout.js';
import { Table, actions, figure } from '../parts/table.js';

function role({ node }, metadata) {
  if (!metadata) return '–';
  return metadata.leader === node ? 'leader' : metadata.voters.some(voter => voter.node === node) ? 'voter' : 'observer';
}

const nodeColumns = (metadata, nowMs) => [
  ...NODE,
  { label: 'Address', cell: ({ address, rack }) => (rack ? `${address} (${rack})` : address) },
  { label: 'Metadata', cell: row => role(row, metadata) },
  figure('Leads', 'leads'),
  { label: 'Replicas in sync', isNumber: true, cell: row => `${number(row.in_sync)} of ${number(row.replicas)}` },
  figure('Stored', 'log_bytes', bytes),
  figure('Up for', 'started_ms', ms => duration(ms && nowMs - ms)),
];

const MOVING = [
  { label: 'Topic', cell: row => topicLink(row.topic) },
  { label: 'Partition', cell: row => row.partition },
  REPLICAS,
  actions(({ topic, partition }) => html`
    <${Action} label="Stop" look="plain" title="Stop moving ${topic}-${partition}" onSubmit=${() => ask('DELETE', v3(path`/topics/${topic}/partitions/${partition}/reassignment`))}>
      <p>It stays on the nodes where it was.</p>
    <//>`),
];

async function elect() {
  const { elected, not_in_sync } = await ask('POST', v3('/leaders:elect'));
  return `Moved ${count(elected, 'leader')}${not_in_sync ? `; for ${number(not_in_sync)} the preferred replica is not in sync` : ''}`;
}

export default function Cluster() {
  const live = useLive('/live/cluster');
  const { view } = live;
  const { answer: cluster } = useAnswer(async () => view && get('/cluster'), [view?.nodes.map(node => node.state).join()]);
  return html`
    <${Header} title="Cluster" note=${session.cluster_id}>
      ${view && html`
        <${Action} label="Elect preferred leaders" submit="Elect" onSubmit=${elect}>
          <p>Led by another node than the first of their replicas: ${number(view.partitions_led_elsewhere)} of ${count(view.partitions, 'partition')}. Each goes back to that one, if it is in sync.</p>
        <//>`}
    <//>
    <${Status} of=${live} />
    ${view && html`
      <${Table} label="Nodes" columns=${nodeColumns(cluster?.metadata, view.at_ms)} rows=${view.nodes} id=${row => row.node} />
      <${Section} title="Partitions on the move">
        <${Table} label="Reassignments" columns=${MOVING} rows=${view.reassignments} id=${row => `${row.topic} ${row.partition}`}>
          None. To move a partition or its leader, choose Move on the page of its <a href="#/topics">topic</a>.
        <//>
      <//>`}`;
}
