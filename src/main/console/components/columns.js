// Table columns that several pages share.

import { duration, number, words } from '../lib/format.js';
import { html } from '../lib/html.js';
import { path } from '../lib/route.js';
import { Badge } from './layout.js';
import { figure, sorted } from './table.js';

export const topicLink = name => html`<a href=${path`#/topics/${name}/records`}>${name}</a>`;

export const NODE = [
  { label: 'Node', cell: ({ node }) => html`<a href=${path`#/cluster/${node}`}>Node ${node}</a>` },
  { label: 'State', cell: ({ state }) => html`<${Badge} tone=${state === 'live' ? 'good' : 'critical'}>${state}<//>` },
];

function Replica({ node, of: { in_sync, adding, removing } }) {
  const note = adding.includes(node) ? 'joining' : removing.includes(node) ? 'leaving' : !in_sync.includes(node) && 'not in sync';
  return html`<${Badge} tone=${note ? 'warning' : ''}>${node}${note && ` ${note}`}<//> `;
}

export const REPLICAS = { label: 'Replicas', cell: row => row.replicas.map(node => html`<${Replica} node=${node} of=${row} />`) };

/** Returns the age of the oldest unread record in milliseconds, or null if it is unknown. */
export const lagMs = ({ lag, oldest_ms }, nowMs) =>
  lag === 0 ? 0 : lag === null || oldest_ms === null ? null : Math.max(0, nowMs - oldest_ms);

/** Formats the lag of a partition or group. If the lag of some partitions is unknown, the others give a lower bound. */
export const lagText = ({ lag, known_lag }) => (lag !== null ? number(lag) : known_lag ? `at least ${number(known_lag)}` : 'unknown');

export const lagColumns = nowMs => [
  {
    ...sorted(figure('Lag', 'lag')),
    cell: row => (row.lag === null ? html`<${Badge} tone="warning">${lagText(row)}<//>` : figure('Lag', 'lag').cell(row)),
  },
  { label: 'Time lag', isNumber: true, cell: row => html`<span class=${row.lag ? '' : 'muted'}>${duration(lagMs(row, nowMs))}</span>` },
];

export function GroupState({ of: { state, finding } }) {
  if (finding && finding.severity !== 'note') return html`<${Badge} tone=${finding.severity}>${words(state)}, needs attention<//>`;
  return html`<${Badge} tone=${{ Stable: 'good', Empty: '' }[state] ?? 'warning'}>${words(state)}<//>`;
}

export const GROUP = [
  { label: 'Group', sort: 'name', cell: ({ name }) => html`<a href=${path`#/groups/${name}`}>${name || '(no name)'}</a>` },
  { label: 'Type', sort: 'type', cell: row => row.type },
  { label: 'State', sort: 'state', cell: row => html`<${GroupState} of=${row} />` },
];
