// The actions that move replicas and leaders between nodes, and their progress.

import { requestJson } from '../lib/api.js';
import { byteRate, bytes, count, duration, number } from '../lib/format.js';
import { html } from '../lib/html.js';
import { Action } from './form.js';
import { Badge, Figures, Section } from './layout.js';
import { actions, figure, Table } from './table.js';

/** The planner ignores very small replicas, so its totals differ from what the nodes store. */
function sizeChange(row) {
  const change = row.planned_bytes - row.bytes;
  return change ? `${change > 0 ? '+' : '−'}${bytes(Math.abs(change))}` : '–';
}

const NODE_COLUMNS = [
  { label: 'Node', cell: ({ node }) => `Node ${node}` },
  {
    label: 'Mode',
    cell: ({ mode, live }) =>
      html`${!live && html`<${Badge} tone="critical">fenced<//> `}${(live || mode !== 'active') && html`<${Badge} tone=${mode === 'active' ? '' : 'warning'}>${mode}<//>`}`,
  },
  figure('Replicas', 'replicas'),
  figure('Planned replicas', 'planned_replicas'),
  { label: 'Planned size change', isNumber: true, cell: sizeChange },
];

function ChangeMode({ node, mode, label, title, children }) {
  const submit = async () => {
    await requestJson('PUT', `/cluster/nodes/${node}/mode`, { body: { mode } });
    return `Changed the mode of node ${node} to ${mode}`;
  };
  return html`<${Action} label=${label} variant="plain" title=${title} onSubmit=${submit}><p>${children}</p><//>`;
}

const modeActions = ({ node, mode }) =>
  mode === 'active'
    ? html`
    <${ChangeMode} node=${node} mode="maintenance" label="Start maintenance" title="Start the maintenance of node ${node}">
      Its leaders move to other in-sync replicas until you activate it again. It keeps its replicas.
    <//>
    <${ChangeMode} node=${node} mode="decommissioning" label="Decommission" title="Decommission node ${node}">
      Its replicas and its vote move to the other nodes. The cluster unregisters it once it is empty and stopped.
    <//>`
    : html`
    <${ChangeMode} node=${node} mode="active" label="Activate" title="Activate node ${node}">
      It leads partitions and receives replicas again.
    <//>`;

const Blockers = ({ of }) => of.blockers.map(blocker => html`<p class="notice warning">${blocker}.</p>`);

const preview = {
  run: () => requestJson('POST', '/cluster/rebalance', { query: { dry_run: true } }),
  show: plan => html`
    <p>${plan.moves_left ? `About ${count(plan.moves_left, 'partition move')} will copy ${bytes(plan.bytes_left)}, which takes at least ${duration(Math.max(1, plan.seconds_left) * 1000)}.` : 'There is nothing to move.'}</p>
    <${Blockers} of=${plan} />`,
};

const Rebalance = ({ isRunning }) =>
  isRunning
    ? html`
    <${Action} label="End the rebalance" onSubmit=${() => requestJson('DELETE', '/cluster/rebalance')}>
      <p>The batches in progress complete, and no further ones start.</p>
    <//>`
    : html`
    <${Action} label="Rebalance" preview=${preview} onSubmit=${() => requestJson('POST', '/cluster/rebalance').then(() => 'Started a rebalance')}>
      <p>Replicas move until all nodes hold their share. Partitions that were placed manually stay where they are.</p>
    <//>`;

const Progress = ({ of }) => html`
  <${Figures} of=${[
    ['Partition moves left', number(of.moves_left), `${number(of.moving)} in progress`],
    ['Left to copy', bytes(of.bytes_left)],
    ['Shortest time to copy', duration(of.seconds_left * 1000), `at the throttle of ${byteRate(of.bytes_per_second)}`],
  ]} />`;

const isDrained = node => node.mode === 'decommissioning' && node.live && !node.replicas && !node.voter;

/** Shows the result of polling /cluster/balance. */
export const Balance = ({ of: { view, failure } }) => html`
  <${Section} title="Balance" actions=${view && html`<${Rebalance} isRunning=${view.rebalancing || view.paused_for.length > 0} />`}>
    ${failure && html`<p class="notice warning">${failure.message}</p>`}
    ${
      view &&
      html`
      ${view.moves_left > 0 && html`<${Progress} of=${view} />`}
      <${Blockers} of=${view} />
      ${view.nodes.filter(isDrained).map(({ node }) => html`<p class="notice good">Node ${node} is drained. Stop it, and the cluster unregisters it.</p>`)}
      <${Table} label="Balance" columns=${[...NODE_COLUMNS, actions(modeActions)]} rows=${view.nodes} id=${row => row.node} />`
    }
  <//>`;
