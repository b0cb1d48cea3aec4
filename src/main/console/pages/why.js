// Every node, partition and group that does not advance.
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { Findings } from '../parts/findings.js';
import { Header, Status } from '../parts/layout.js';
import { Filter, Pager, paging } from '../parts/table.js';

export default function Why({ query }) {
  const live = useLive('/live/findings', paging(query));
  const page = live.view?.findings;
  return html`
    <${Header} title="Why" note="What does not advance, since when, and what to do about it. The worst comes first." />
    <div class="toolbar"><${Filter} label="Filter by topic, group or node" query=${query} /></div>
    <${Status} of=${live} />
    ${page?.total === 0 && html`<div class="card empty">${query.filter ? 'Nothing of that name is held up.' : 'Everything advances.'}</div>`}
    ${page && html`<${Findings} of=${page.rows} nowMs=${live.view.at_ms} hasLinks /><${Pager} page=${page} />`}`;
}
