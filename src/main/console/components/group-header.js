// The header and tabs that the pages of a group share.

import { html } from '../lib/html.js';
import { path } from '../lib/route.js';
import { Findings } from './findings.js';
import { Header, Status } from './layout.js';

const tabs = type => [
  ['', 'Partitions and members'],
  ...(type === 'share' ? [['/dead-letters', 'Dead letters']] : []),
  ['/settings', 'Settings'],
];

/** The children are the page's actions. */
export const GroupHeader = ({ name, tab, live, children }) => html`
  <${Header} title=${name} parent=${['#/groups', 'Groups']}>${live.view && children}<//>
  ${
    live.view &&
    html`
    <nav class="tabs" aria-label="This group">
      ${tabs(live.view.group.type).map(([each, label]) => html`<a href=${path`#/groups/${name}` + each} aria-current=${each === tab && 'page'}>${label}</a>`)}
    </nav>`
  }
  <${Status} of=${live} />
  ${live.view && html`<${Findings} of=${live.view.findings} nowMs=${live.view.at_ms} />`}`;
