// Shows the nodes, their partition leadership, their balance and the reassignments in progress.

import { Balance } from '../components/balance.js';
import { NODE, REPLICAS } from '../components/columns.js';
import { Action } from '../components/form.js';
import { Header, Section, Status } from '../components/layout.js';
import { actions, figure, Table } from '../components/table.js';
import { get, requestJson, session, v3 } from '../lib/api.js';
import { bytes, count, duration, number } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useAsync, useLive, usePolled } from '../lib/live.js';
import { path } from '../lib/route.js';

function role({ node }, metadata) {
  if (!metadata?.voters.length) return '–'; // Only a leader reports the voters.
  return metadata.leader === node ? 'leader' : metadata.voters.some(voter => voter.node === node) ? 'voter' : 'observer';
}

const nodeColumns = (metadata, nowMs) => [
  ...NODE,
  { label: 'Address', cell: ({ address, rack }) => (rack ? `${address} (${rack})` : address) },
  { label: 'Version', cell: row => row.version ?? '–' },
  { label: 'Quorum role', cell: row => role(row, metadata) },
  figure('Leaders', 'leads'),
  { label: 'Replicas in sync', isNumber: true, cell: row => `${number(row.in_sync)} of ${number(row.replicas)}` },
  figure('Stored', 'log_bytes', bytes),
  figure('Uptime', 'started_ms', ms => duration(ms && nowMs - ms)),
];

const REASSIGNMENT_COLUMNS = [
  { label: 'Topic', cell: row => html`<a href=${path`#/topics/${row.topic}`}>${row.topic}</a>` },
  { label: 'Partition', cell: row => row.partition },
  REPLICAS,
  actions(
    ({ topic, partition }) => html`
    <${Action} label="Stop" variant="plain" title="Stop moving ${topic}-${partition}" onSubmit=${() => requestJson('DELETE', v3(path`/topics/${topic}/partitions/${partition}/reassignment`))}>
      <p>This cancels the reassignment. The partition keeps its original replicas, and counts as manually placed.</p>
    <//>`,
  ),
];

async function elect() {
  const { elected, not_in_sync } = await requestJson('POST', v3('/leaders:elect'));
  return `Moved ${count(elected, 'leader')}${not_in_sync ? `; skipped ${number(not_in_sync)} whose preferred replica is not in sync` : ''}`;
}

export default function Cluster() {
  const live = useLive('/live/cluster');
  const { view } = live;
  const balance = usePolled('/cluster/balance');
  const { result: cluster } = useAsync(async () => view && get('/cluster'), [view?.nodes.map(node => node.state).join()]);
  return html`
    <${Header} title="Cluster" note=${session.cluster_id}>
      ${
        view &&
        html`
        <${Action} label="Elect preferred leaders" submit="Elect" onSubmit=${elect}>
          <p>Not led by the preferred (first) replica: ${number(view.partitions_led_elsewhere)} of ${count(view.partitions, 'partition')}. Leadership moves back to the preferred replica if that replica is in sync.</p>
        <//>`
      }
    <//>
    <${Status} of=${live} />
    ${
      view &&
      html`
      <${Table} label="Nodes" columns=${nodeColumns(cluster?.metadata, view.at_ms)} rows=${view.nodes} id=${row => row.node} />
      <${Balance} of=${balance} />
      <${Section} title="Reassignments in progress">
        <${Table} label="Reassignments" columns=${REASSIGNMENT_COLUMNS} rows=${view.reassignments} id=${row => `${row.topic} ${row.partition}`}>
          None. To move a partition or its leader, choose Move on the page of its <a href="#/topics">topic</a>.
        <//>
      <//>`
    }`;
}
