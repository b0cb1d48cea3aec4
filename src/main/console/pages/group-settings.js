// Shows and edits the settings that apply to a group's type.

import { GroupHeader } from '../components/group-header.js';
import { Settings } from '../components/settings.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { path } from '../lib/route.js';

const PREFIXES = { share: ['share.', 'errors.'], streams: ['streams.'] };

export default function GroupSettings({ name, query }) {
  const live = useLive(path`/live/groups/${name}`, { limit: 1 });
  const scopes = [{ path: path`/consumer-groups/${name}/configs`, source: 'DYNAMIC_GROUP_CONFIG' }];
  const type = live.view?.group.type;
  const applies = setting => (PREFIXES[type] ?? ['consumer.']).some(prefix => setting.startsWith(prefix));
  return html`
    <${GroupHeader} name=${name} tab="/settings" live=${live} />
    ${type === 'classic' && html`<p class="notice">These settings apply once the members use <code>group.protocol=consumer</code>.</p>`}
    ${live.view && html`<${Settings} scopes=${scopes} version=${live.view.metadata_index} query=${query} applies=${applies} />`}`;
}
