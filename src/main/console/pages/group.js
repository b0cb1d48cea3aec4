// Shows a group's lag, members and assignments, and why it rebalances or has stalled.

import { lagColumns, lagMs, lagText, topicLink } from '../components/columns.js';
import { Findings } from '../components/findings.js';
import { Action, Delete, Field } from '../components/form.js';
import { Badge, Figures, Header, Section, Status } from '../components/layout.js';
import { Plot } from '../components/plot.js';
import { figure, paging, Table } from '../components/table.js';
import { requestJson, v3 } from '../lib/api.js';
import { ago, count, duration, number, short, time, withZone, words, ZONE } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useLive, useSamples } from '../lib/live.js';
import { navigate, path } from '../lib/route.js';

function effect({ offset_before: before, offset }) {
  if (before === null) return 'starts here';
  const moved = BigInt(offset) - BigInt(before);
  return moved === 0n ? 'no change' : moved < 0n ? `reads ${number(-moved)} again` : `skips ${number(moved)}`;
}

const partitionName = row => `${row.topic_name}-${row.partition_id}`;
const RESET = [
  { label: 'Partition', cell: partitionName },
  figure('Current offset', 'offset_before'),
  figure('New offset', 'offset'),
  { label: 'Effect', cell: effect },
];

function Reset({ resource }) {
  const reset = async ({ to, topic, partition }, dry_run) => {
    if (partition && !topic) throw new Error('Specify the topic of this partition');
    const selection = partition ? { partitions: [{ topic_name: topic, partition_id: Number(partition) }] } : topic && { topics: [topic] };
    return (await requestJson('POST', `${resource}/offsets:reset`, { body: { to: withZone(to), dry_run, ...selection } })).offsets;
  };
  const preview = {
    run: fields => reset(fields, true),
    show: rows => html`<${Table} label="New offsets" columns=${RESET} rows=${rows} id=${partitionName} />`,
  };
  return html`
    <${Action} label="Reset offsets" isDangerous preview=${preview} onSubmit=${async fields => `Reset ${count((await reset(fields, false)).length, 'offset')}`}>
      <${Field} label="To" name="to" value="earliest" required hint="earliest, latest, an offset, or a time: -15m, -3d, 2026-01-31 12:00. The default time zone is ${ZONE}." />
      <div class="fields">
        <${Field} label="Topic" name="topic" placeholder="all" />
        <${Field} label="Partition" name="partition" type="number" min="0" placeholder="all" />
      </div>
    <//>`;
}

const nextRecord = ({ topic, partition, offset }) =>
  offset === null ? '–' : html`<a href=${path`#/topics/${topic}/records?partition=${partition}&from=${offset}`}>${number(offset)}</a>`;

const partitionColumns = nowMs => [
  { label: 'Topic', sort: 'topic', cell: row => topicLink(row.topic) },
  { label: 'Partition', cell: row => row.partition },
  { label: 'Consumer', cell: row => row.client_id ?? html`<span class="muted">none</span>` },
  { label: 'Committed', cell: row => ago(row.committed_ms, nowMs) },
  { label: 'Offset', isNumber: true, cell: nextRecord },
  figure('End offset', 'end_offset'),
  ...lagColumns(nowMs),
];

const awaitedText = member => (member.revoking ? `revoking ${count(member.revoking, 'partition')}` : 'waiting for this member');

const MEMBERS = [
  {
    label: 'Client',
    cell: row =>
      html`<span title=${row.member_id}>${row.client_id}</span> ${row.awaiting_rejoin && html`<${Badge} tone="warning">${awaitedText(row)}<//>`}`,
  },
  { label: 'Host', cell: row => row.host },
  {
    label: 'Assignment',
    cell: ({ reads }) => html`<span class="wrap-text">${reads.map(each => `${each.topic} ${each.partitions}`).join('; ') || 'none'}</span>`,
  },
];

const REBALANCES = [
  { label: 'When', cell: row => time(row.at_ms) },
  { label: 'Reason', cell: row => html`<span class="wrap-text">${row.cause}</span>` },
];

function lagNote(group) {
  if (group.type === 'share') return 'see bin/milena groups describe';
  return group.lag === null ? `${count(group.unknown_lag_partitions, 'partition')} without a valid commit or a leader` : 'records';
}

function Details({ view, query }) {
  const { group, partitions, members, rebalances, at_ms } = view;
  const [times, records, ms] = useSamples(view, () => [group.lag, lagMs(group, at_ms)]);
  return html`
    <${Findings} of=${group.finding ? [group.finding] : []} nowMs=${at_ms} />
    <${Figures} of=${[
      ['State', words(group.state), view.epoch === undefined ? group.protocol_type : `${group.type} protocol, epoch ${view.epoch}`],
      ['Members', number(group.members)],
      ['Lag', lagText(group), lagNote(group)],
      ['Time lag', duration(ms.at(-1))],
    ]} />
    <div class="plots">
      <${Plot} title="Lag in records" times=${times} lines=${[['', records]]} format=${short} />
      <${Plot} title="Age of the oldest unread record" times=${times} lines=${[['', ms]]} format=${duration} />
    </div>
    <${Section} title="Partitions">
      <${Table} label="Partitions" columns=${partitionColumns(at_ms)} page=${partitions} id=${row => `${row.topic} ${row.partition}`} order=${query.sort ?? 'topic'}>
        This group has no assigned partitions and no committed offsets.
      <//>
    <//>
    <${Section} title=${members.length < group.members ? `The first ${members.length} members` : 'Members'}>
      <${Table} label="Members" columns=${MEMBERS} rows=${members} id=${row => row.member_id}>No active members.<//>
    <//>
    ${
      rebalances.length > 0 &&
      html`
      <${Section} title="Recent rebalances"><${Table} label="Rebalances" columns=${REBALANCES} rows=${rebalances} id=${row => row.at_ms + row.cause} /><//>`
    }`;
}

export default function Group({ name, query }) {
  const live = useLive(path`/live/groups/${name}`, paging(query));
  const resource = v3(path`/consumer-groups/${name}`);
  return html`
    <${Header} title=${name} parent=${['#/groups', 'Groups']}>
      ${
        live.view &&
        html`
        <${Reset} resource=${resource} />
        <${Delete} kind="group" name=${name} onDelete=${() => requestJson('DELETE', resource).then(() => navigate('#/groups'))}>The group's committed offsets will be deleted.<//>`
      }
    <//>
    <${Status} of=${live} />
    ${live.view && html`<${Details} view=${live.view} query=${query} />`}`;
}
