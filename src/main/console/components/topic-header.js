// The header and tabs that the pages of a topic share.
import { html } from '../lib/html.js';
import { path } from '../lib/route.js';
import { Findings } from './findings.js';
import { Header, Status } from './layout.js';

const TABS = [
  ['/records', 'Records'],
  ['', 'Partitions and clients'],
  ['/settings', 'Settings'],
];

/** The children are the page's actions. */
export const TopicHeader = ({ name, tab, live, children }) => html`
  <${Header} title=${name} parent=${['#/topics', 'Topics']}>${live.view && children}<//>
  <nav class="tabs" aria-label="This topic">
    ${TABS.map(([each, label]) => html`<a href=${path`#/topics/${name}` + each} aria-current=${each === tab && 'page'}>${label}</a>`)}
  </nav>
  <${Status} of=${live} />
  ${live.view && html`<${Findings} of=${live.view.findings} nowMs=${live.view.at_ms} />`}`;
