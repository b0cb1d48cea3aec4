// Shows the health and load of the cluster.

import { NODE } from '../components/columns.js';
import { Findings } from '../components/findings.js';
import { Figures, Header, Section, Status } from '../components/layout.js';
import { Plot } from '../components/plot.js';
import { figure, Table } from '../components/table.js';
import { byteRate, bytes, cores, count, rate } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';

const Meter = ({ part, children }) =>
  html`<span class="meter"><span style=${{ width: `${Math.min(100, 100 * part)}%` }}></span></span>${children}`;

function FullestDisk({ of = [] }) {
  const used = disk => 1 - disk.usable_bytes / disk.total_bytes;
  const [disk] = of.filter(each => !each.failed).sort((one, other) => used(other) - used(one));
  return disk ? html`<${Meter} part=${used(disk)}>${bytes(disk.usable_bytes)} free<//>` : '–';
}

const COLUMNS = [
  ...NODE,
  {
    label: 'CPU',
    cell: node =>
      node.cores_max
        ? html`<${Meter} part=${node.cores / node.cores_max}>${cores(node.cores)} of ${count(node.cores_max, 'core')}<//>`
        : '–',
  },
  { label: 'Disk', cell: node => html`<${FullestDisk} of=${node.disks} />` },
  figure('In', 'bytes_in', byteRate),
  figure('Out', 'bytes_out', byteRate),
  figure('Connections', 'connections'),
];

function Health({ view: { findings, findings_count, notes_count, at_ms } }) {
  if (!findings_count) {
    return html`<p class="notice good">All nodes are available and all replicas are in sync. ${notes_count > 0 && html`<a href="#/diagnostics">${count(notes_count, 'note')}</a>`}</p>`;
  }
  return html`
    <${Findings} of=${findings} nowMs=${at_ms} hasLinks />
    ${findings_count > findings.length && html`<a href="#/diagnostics">All ${count(findings_count, 'finding')}</a>`}`;
}

function Load({ view: { nodes, history } }) {
  const sum = field => nodes.reduce((all, node) => all + (node[field] ?? 0), 0);
  const times = history.at_ms;
  return html`
    <${Figures} of=${[
      ['Records in', rate(sum('records_in'))],
      ['Bytes in', byteRate(sum('bytes_in'))],
      ['Bytes out', byteRate(sum('bytes_out'))],
      ['Stored', bytes(sum('log_bytes')), 'including replicas'],
    ]} />
    <${Section} title="Last hour">
      <div class="plots">
        <${Plot} title="Records" times=${times} lines=${[['in', history.records_in]]} format=${rate} />
        <${Plot} title="Bytes" times=${times} lines=${[['in', history.bytes_in], ['out', history.bytes_out]]} format=${byteRate} />
        <${Plot} title="CPU" times=${times} lines=${[['cores', history.cores]]} format=${cores} />
        <${Plot} title="Disk" times=${times} lines=${[['stored', history.log_bytes]]} format=${bytes} />
      </div>
    <//>
    <${Section} title="Nodes"><${Table} label="Nodes" columns=${COLUMNS} rows=${nodes} id=${row => row.node} /><//>`;
}

export default function Overview() {
  const live = useLive('/live/cluster');
  const { view } = live;
  const note =
    view &&
    [count(view.nodes.length, 'node'), count(view.groups, 'group'), `${count(view.topics, 'topic')} (including internal topics)`].join(
      ' · ',
    );
  return html`
    <${Header} title="Overview" note=${note} />
    <${Status} of=${live} />
    ${view && html`${!live.failure && html`<${Health} view=${view} />`}<${Load} view=${view} />`}`;
}
