// Lists all groups with their lag, one page at a time.

import { GROUP, lagColumns } from '../components/columns.js';
import { Header, Status } from '../components/layout.js';
import { Filter, figure, paging, sorted, Table } from '../components/table.js';
import { count } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';

const columns = nowMs => [
  ...GROUP,
  sorted(figure('Members', 'members')),
  ...lagColumns(nowMs),
  {
    label: 'Topics',
    cell: ({ topics, topics_count: all }) =>
      html`<span class="wrap-text">${topics.join(', ')}${all > topics.length && ` and ${all - topics.length} more`}</span>`,
  },
];

export default function Groups({ query }) {
  const live = useLive('/live/groups', paging(query));
  const page = live.view?.groups;
  return html`
    <${Header} title="Groups" note=${page && count(page.total, 'group')} />
    <div class="toolbar"><${Filter} label="Filter groups" query=${query} /></div>
    <${Status} of=${live} />
    ${
      page &&
      html`
      <${Table} label="Groups" columns=${columns(live.view.at_ms)} page=${page} id=${row => row.name} order=${query.sort ?? 'name'}>
        ${query.filter ? 'No groups match the filter.' : html`No groups yet. To create one, run <code>bin/milena consume TOPIC --group NAME</code>`}
      <//>`
    }`;
}
