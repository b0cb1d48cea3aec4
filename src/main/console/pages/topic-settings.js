// Shows and edits a topic's settings.

import { Settings } from '../components/settings.js';
import { TopicHeader } from '../components/topic-header.js';
import { html } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { path } from '../lib/route.js';

export default function TopicSettings({ name, query }) {
  const live = useLive(path`/live/topics/${name}`, { limit: 1 });
  const scopes = [{ path: path`/topics/${name}/configs`, source: 'DYNAMIC_TOPIC_CONFIG' }];
  return html`
    <${TopicHeader} name=${name} tab="/settings" live=${live} />
    ${live.view && html`<${Settings} scopes=${scopes} version=${live.view.metadata_index} query=${query} />`}`;
}
