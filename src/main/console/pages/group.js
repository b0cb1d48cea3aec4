// Shows a group's lag or jobs, its members and their assignments, and why it rebalances or has stalled.

import { lagColumns, lagMs, lagText, topicLink } from '../components/columns.js';
import { Action, Delete, Field } from '../components/form.js';
import { GroupHeader } from '../components/group-header.js';
import { Badge, Figures, Section } from '../components/layout.js';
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

function Reset({ resource, isQueue }) {
  const reset = body => requestJson('POST', `${resource}/offsets:reset`, { body });
  const preview = {
    run: async ({ to, topic, partition }) => {
      if (partition && !topic) throw new Error('Specify the topic of this partition');
      const selection = partition ? { partitions: [{ topic_name: topic, partition_id: Number(partition) }] } : topic && { topics: [topic] };
      return reset({ to: withZone(to), dry_run: true, ...selection });
    },
    show: ({ offsets, time: at }) => html`
      ${at && html`<p>The group continues with the first records at or after ${time(Date.parse(at))}.</p>`}
      <${Table} label="New offsets" columns=${RESET} rows=${offsets} id=${partitionName} />`,
  };
  // The previewed offsets are sent, because a position such as -2m or latest has moved since.
  const submit = async (_, previewed) => {
    const offsets = previewed.offsets.map(({ topic_name, partition_id, offset }) => ({ topic_name, partition_id, offset }));
    return `Reset ${count((await reset({ offsets })).offsets.length, 'offset')}`;
  };
  return html`
    <${Action} label="Reset offsets" isDangerous preview=${preview} onSubmit=${submit}>
      ${isQueue && html`<p>Every job from the new offset on runs again, even if it was completed.</p>`}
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

const jobCount = (label, field) => ({ label, isNumber: true, cell: row => figure(label, field).cell(row.jobs ?? {}) });

const queueColumns = nowMs => [
  { label: 'Topic', sort: 'topic', cell: row => topicLink(row.topic) },
  { label: 'Partition', cell: row => row.partition },
  { label: 'Start offset', isNumber: true, cell: nextRecord },
  jobCount('Ready', 'ready'),
  jobCount('Locked', 'locked'),
  jobCount('Delayed', 'delayed'),
  jobCount('Blocked', 'blocked'),
  jobCount('Failed', 'failed'),
  ...lagColumns(nowMs),
];

const awaitedText = member => (member.revoking ? `revoking ${count(member.revoking, 'partition')}` : 'waiting for this member');

const memberColumns = hasEpochs => [
  {
    label: 'Client',
    cell: row =>
      html`<span title=${row.member_id}>${row.client_id}</span> ${row.awaiting_rejoin && html`<${Badge} tone="warning">${awaitedText(row)}<//>`}`,
  },
  { label: 'Host', cell: row => row.host },
  ...(hasEpochs ? [{ label: 'Epoch', cell: row => row.epoch }] : []),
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
  if (group.lag !== null) return 'records';
  return `${count(group.unknown_lag_partitions, 'partition')} ${group.type === 'share' ? 'not reported' : 'without a valid commit or a leader'}`;
}

function stateNote({ group, epoch, assignment_epoch }) {
  if (epoch === undefined) return group.protocol_type;
  return `${group.type} group, epoch ${epoch}${assignment_epoch === epoch ? '' : `, assigned for epoch ${assignment_epoch}`}`;
}

/** Shows what the incomplete jobs are waiting for, and how many have been skipped. */
const Jobs = ({ of: jobs }) => html`
  <${Section} title="Incomplete jobs">
    <${Figures} of=${[
      ['Ready', number(jobs.ready), jobs.unexamined > 0 && `${number(jobs.unexamined)} of them may be delayed, blocked or filtered`],
      ['Locked', number(jobs.locked), 'by workers'],
      ['Delayed', number(jobs.delayed), 'until due'],
      ['Blocked', number(jobs.blocked), 'by their key'],
      ['Failed', number(jobs.failed), 'not yet skipped'],
    ]} />
  <//>
  <${Section} title="Skipped since the last reset">
    <${Figures} of=${[
      ['Dead-lettered', number(jobs.dead_lettered)],
      ...(jobs.discarded > 0 ? [['Discarded', number(jobs.discarded), 'without a dead letter']] : []),
      ['Filtered', number(jobs.filtered)],
      ['Lost to retention or compaction', number(jobs.lost)],
    ]} />
  <//>`;

function Details({ view, query }) {
  const { group, partitions, members, rebalances, at_ms } = view;
  const [times, records, ms] = useSamples(view, () => [group.lag, lagMs(group, at_ms)]);
  const isQueue = group.type === 'share';
  return html`
    <${Figures} of=${[
      ['State', words(group.state), stateNote(view)],
      ['Members', number(group.members)],
      ['Lag', lagText(group), lagNote(group)],
      [isQueue ? 'Oldest job' : 'Time lag', duration(ms.at(-1))],
    ]} />
    ${isQueue && html`<${Jobs} of=${group.jobs ?? {}} />`}
    <div class="plots">
      <${Plot} title="Lag in records" times=${times} lines=${[['', records]]} format=${short} />
      <${Plot} title=${isQueue ? 'Age of the oldest job' : 'Age of the oldest unread record'} times=${times} lines=${[['', ms]]} format=${duration} />
    </div>
    <${Section} title="Partitions">
      <${Table} label="Partitions" columns=${(isQueue ? queueColumns : partitionColumns)(at_ms)} page=${partitions} id=${row => `${row.topic} ${row.partition}`} order=${query.sort ?? 'topic'}>
        This group has no assigned partitions and no committed offsets.
      <//>
    <//>
    <${Section} title=${members.length < group.members ? `The first ${members.length} members` : 'Members'}>
      <${Table} label="Members" columns=${memberColumns(view.epoch !== undefined)} rows=${members} id=${row => row.member_id}>No active members.<//>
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
  const isQueue = live.view?.group.type === 'share';
  return html`
    <${GroupHeader} name=${name} tab="" live=${live}>
      <${Reset} resource=${resource} isQueue=${isQueue} />
      <${Delete} kind="group" name=${name} onDelete=${() => requestJson('DELETE', resource).then(() => navigate('#/groups'))}>
        ${isQueue ? 'The group will forget which jobs it has completed.' : "The group's committed offsets will be deleted."}
      <//>
    <//>
    ${live.view && html`<${Details} view=${live.view} query=${query} />`}`;
}
