// Browses a topic's records, either live or from a given offset or time. The node applies the filters.
import { html, useEffect, useMemo, useRef, useState } from '../lib/html.js';
import { path, search as asText, setQuery } from '../lib/address.js';
import { download } from '../lib/api.js';
import { ZONE, count, number, timestamp, withZone } from '../lib/format.js';
import { useLive } from '../lib/live.js';
import { Search } from '../lib/search.js';
import { Field, announce } from '../parts/form.js';
import { Badge, Failure } from '../parts/layout.js';
import { BINARY_FORMATS, Produce, SendBack, isDeadLetter } from '../parts/produce.js';
import { Record } from '../parts/record.js';
import { Switch } from '../parts/table.js';
import { TopicHeader } from '../parts/topic-header.js';

const DESERIALIZERS = [['', 'Automatic'], ['schema', 'Schema registry'], ['string', 'Text'], ...BINARY_FORMATS];

/** The search fields. Each name is both a URL parameter of this page and a parameter of GET /records. */
const FIELDS = [
  { name: 'text', label: 'Text', placeholder: 'anywhere', type: 'search' },
  { name: 'key', label: 'Key', placeholder: 'exact match' },
  { name: 'field', label: 'JSON field', placeholder: 'items[0].price > 42' },
  { name: 'header', label: 'Header', placeholder: 'name=value' },
  { name: 'partition', label: 'Partition', placeholder: 'all', inputmode: 'numeric' },
  { name: 'from', label: 'From offset or time', placeholder: 'newest', list: 'places' },
  { name: 'keyDeserializer', label: 'Key deserializer', options: DESERIALIZERS },
  { name: 'valueDeserializer', label: 'Value deserializer', options: DESERIALIZERS },
];

const NAMED_MAX = 20;

function Question({ query }) {
  const form = useRef();
  useEffect(() => FIELDS.forEach(({ name }) => (form.current.elements[name].value = query[name] ?? '')), [query]);
  const submit = event => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(form.current));
    // Include the time zone, so that a shared link refers to the same instant for everyone.
    setQuery({ ...fields, from: withZone(fields.from) });
  };
  return html`
    <form ref=${form} class="fields question" role="search" onSubmit=${submit} onChange=${event => event.target.matches('select') && submit(event)}>
      ${FIELDS.map(field => html`<${Field} ...${field} />`)}
      <datalist id="places">${['earliest', '-15m', '-1h', '-1d', withZone(`${timestamp(Date.now()).slice(0, 13)}:00`)].map(place => html`<option value=${place} />`)}</datalist>
      <button>Search</button>
    </form>`;
}

/** Describes how much was searched, so that a partial search is not mistaken for a complete one. */
function extent({ searched, remaining, behind, hasJumped, stretches, leftOut, failure }, shown) {
  if (!stretches.length) return failure ? '' : 'Searching…';
  const all = searched + remaining + behind;
  const looked = searched < all ? `${number(searched)} of ${number(all)}` : `all ${number(all)}`;
  return `${count(shown, 'record')} shown, searched ${looked}${leftOut.length ? ' in the available partitions' : ''}.${hasJumped ? ' Records are arriving too fast to show them all. Pause to browse without gaps.' : ''}`;
}

const LeftOut = ({ of }) => of.length > 0 && html`
  <p class="notice warning" role="status">
    Not searched because there is no leader: ${count(of.length, 'partition')} (${of.slice(0, NAMED_MAX).join(', ')}${of.length > NAMED_MAX && ', …'}).
  </p>`;

function Found({ topic, asked, query, view }) {
  const [, redraw] = useState();
  const [isPaused, setPaused] = useState(false);
  const search = useMemo(() => new Search({ topic, ...asked }, () => redraw({})), []);
  const followed = useRef(view.topic.written);
  useEffect(() => {
    search.more();
    return () => search.close();
  }, []);
  useEffect(() => {
    const isDue = followed.current !== view.topic.written || search.behind || search.leftOut.length || (search.failure && search.failure.status !== 400);
    if (isDue && !asked.from && !isPaused && !search.isBusy) {
      followed.current = view.topic.written;
      search.follow();
    }
  }, [view.at_ms, isPaused]);

  const { records, remaining, leftOut } = search;
  const decoding = { decode: true, keyDeserializer: asked.keyDeserializer, valueDeserializer: asked.valueDeserializer };
  const deadLetters = records.filter(isDeadLetter);
  const save = async as => {
    if (search.failure?.status === 400) throw search.failure;
    if (leftOut.length) throw new Error('Cannot download while a partition has no leader. Limit the search to a partition that has one.');
    await download(`${topic}.${as}`, '/stream', { ...asked, topics: topic, from: asked.from || 'earliest', follow: false, as });
    if (records.some(record => record.transaction)) announce('The file includes aborted or pending records, marked in the field "transaction". Select "Committed only" to omit them.');
  };
  const more = () => {
    setPaused(true);
    search.more();
  };
  return html`
    <div class="toolbar">
      <${Badge} tone=${asked.from || isPaused ? '' : 'good'}>${asked.from ? 'oldest first' : isPaused ? 'paused' : 'live'}<//>
      <p class="muted grows">${extent(search, records.length)}</p>
      <${Switch} name="committed" query=${query}>Committed only<//>
      ${!asked.from && html`<button onClick=${() => setPaused(!isPaused)}>${isPaused ? 'Resume' : 'Pause'}</button>`}
      ${deadLetters.length > 0 && html`<${SendBack} label="Send ${number(deadLetters.length)} back" records=${deadLetters} />`}
      ${[['ndjson', 'Download JSON'], ['csv', 'Download CSV']].map(([as, label]) => html`
        <button title="Downloads all matching records, including those not shown" onClick=${() => save(as).catch(failure => announce(failure.message))}>${label}</button>`)}
    </div>
    <${Failure} of=${search.failure} />
    <${LeftOut} of=${leftOut} />
    ${records.length > 0 && html`
      <div class="card records">
        <div aria-hidden="true"><span>Time (${ZONE})</span><span>Partition · offset</span><span>Key</span><span>Value</span></div>
        ${records.map(record => html`<${Record} key="${record.partition} ${record.offset}" record=${record} decoding=${decoding} onOpen=${() => setPaused(true)} />`)}
      </div>`}
    ${!records.length && search.stretches.length > 0 && html`
      <div class="card empty">${remaining || leftOut.length ? 'Nothing found so far.' : search.searched ? 'No record matches.' : 'No records here yet.'}</div>`}
    ${remaining > 0 && html`
      <div class="pager"><span class="muted">${number(remaining)} not searched yet</span><button onClick=${more}>${asked.from ? 'Newer' : 'Older'} records</button></div>`}`;
}

export default function Records({ name, query }) {
  const live = useLive(path`/live/topics/${name}`, { limit: 1 });
  const asked = {
    ...Object.fromEntries(FIELDS.map(field => [field.name, query[field.name]])),
    from: withZone(query.from),
    isolation: query.committed && 'read_committed',
    decode: true,
  };
  return html`
    <${TopicHeader} name=${name} tab="/records" live=${live}><${Produce} label="Produce" look="primary" topic=${name} /><//>
    ${live.view && html`<${Question} query=${query} /><${Found} key=${live.view.topic.id + asText(asked)} topic=${name} asked=${asked} query=${query} view=${live.view} />`}`;
}
