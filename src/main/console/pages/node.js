// Shows a node's resources and settings.

import { Badge, Figures, Header, Section, Status } from '../components/layout.js';
import { Settings } from '../components/settings.js';
import { Table } from '../components/table.js';
import { bytes, cores, count, number } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { path } from '../lib/route.js';

const DISKS = [
  { label: 'Log directory', cell: row => html`<code>${row.path}</code>` },
  {
    label: 'Free',
    isNumber: true,
    cell: row => (row.failed ? html`<${Badge} tone="critical">failed<//>` : `${bytes(row.usable_bytes)} of ${bytes(row.total_bytes)}`),
  },
];

export default function Node({ name, query }) {
  const live = useLive('/live/cluster');
  const node = live.view?.nodes.find(each => String(each.node) === name);
  const scopes = [
    { path: path`/brokers/${name}/configs`, source: 'DYNAMIC_BROKER_CONFIG', label: 'this node' },
    { path: '/broker-configs', source: 'DYNAMIC_DEFAULT_BROKER_CONFIG', label: 'all nodes' },
  ];
  return html`
    <${Header} title="Node ${name}" parent=${['#/cluster', 'Cluster']} note=${node?.address} />
    <${Status} of=${live} />
    ${live.view && !node && html`<p class="notice critical">This node does not exist.</p>`}
    ${node && !node.disks && html`<p class="notice critical">This node is ${node.state} and is not reporting metrics. <a href="#/diagnostics">See the cause and impact</a></p>`}
    ${
      node?.disks &&
      html`
      <${Figures} of=${[
        ['CPU', cores(node.cores), `of ${count(node.cores_max, 'core')}`],
        ['Heap', bytes(node.heap_bytes), `of ${bytes(node.heap_max_bytes)}`],
        ['Leaders', number(node.leads), `of ${count(node.replicas, 'replica')}`],
        ['Stored', bytes(node.log_bytes)],
      ]} />
      <${Table} label="Disks" columns=${DISKS} rows=${node.disks} id=${row => row.path} />
      <${Section} title="Settings"><${Settings} scopes=${scopes} version=${live.view.metadata_index} query=${query} /><//>`
    }`;
}
