// Browses a topic's records, either live or from a given offset or time. The node applies the filters.

import { ColumnChooser, chosenColumns } from '../components/column-chooser.js';
import { announce, Field } from '../components/form.js';
import { Badge, Failure } from '../components/layout.js';
import { BINARY_FORMATS, isDeadLetter, Produce, Resend } from '../components/produce.js';
import { Record } from '../components/record.js';
import { Switch } from '../components/table.js';
import { TopicHeader } from '../components/topic-header.js';
import { download } from '../lib/api.js';
import { count, number, timestamp, withZone, ZONE } from '../lib/format.js';
import { html, useEffect, useMemo, useRef, useState } from '../lib/html.js';
import { useLive } from '../lib/live.js';
import { search as asText, path, setQuery } from '../lib/route.js';
import { Search } from '../lib/search.js';

const DESERIALIZERS = [
  ['', 'Automatic'],
  ['schema', 'Schema registry'],
  ['connect', 'Connect JSON'],
  ['string', 'Text'],
  ...BINARY_FORMATS,
];

/** The search fields. Each name is both a URL parameter of this page and a parameter of GET /records. */
const FIELDS = [
  { name: 'text', label: 'Text', placeholder: 'anywhere', type: 'search' },
  { name: 'key', label: 'Key', placeholder: 'exact match' },
  { name: 'field', label: 'JSON field', placeholder: 'items[0].price > 42' },
  { name: 'header', label: 'Header', placeholder: 'name=value' },
  { name: 'partition', label: 'Partition', placeholder: 'all', inputmode: 'numeric' },
  { name: 'from', label: 'From offset or time', placeholder: 'newest', list: 'positions' },
  { name: 'until', label: 'Until time', placeholder: 'no end' },
  { name: 'keyDeserializer', label: 'Key deserializer', options: DESERIALIZERS },
  { name: 'valueDeserializer', label: 'Value deserializer', options: DESERIALIZERS },
];

const LISTED_PARTITIONS_MAX = 20;

function SearchForm({ query, onSearch }) {
  const form = useRef();
  useEffect(() => {
    for (const { name } of FIELDS) form.current.elements[name].value = query[name] ?? '';
  }, [query]);
  const submit = event => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(form.current));
    // Include the time zone, so that a shared link refers to the same instant for everyone.
    setQuery({ ...fields, from: withZone(fields.from), until: withZone(fields.until) });
    onSearch();
  };
  return html`
    <form ref=${form} class="fields search-form" role="search" onSubmit=${submit} onChange=${event => event.target.matches('select') && submit(event)}>
      ${FIELDS.map(field => html`<${Field} ...${field} />`)}
      <datalist id="positions">${['earliest', '-15m', '-1h', '-1d', withZone(`${timestamp(Date.now()).slice(0, 13)}:00`)].map(position => html`<option value=${position} />`)}</datalist>
      <button>Search</button>
    </form>`;
}

/** Describes how much was searched, so that a partial search is not mistaken for a complete one. */
function describeProgress({ searched, remaining, unsearched, hasSkipped, ranges, unavailablePartitions, failure, evicted }, shown) {
  if (!ranges.length) return failure ? '' : 'Searching…';
  const all = searched + remaining + unsearched;
  const scanned = searched < all ? `${number(searched)} of ${number(all)}` : `all ${number(all)}`;
  const found = evicted ? `${count(evicted + shown, 'record')} found, the last ${number(shown)}` : count(shown, 'record');
  return `${found} shown, searched ${scanned} ${all === 1 ? 'offset' : 'offsets'}${unavailablePartitions.length ? ' in the available partitions' : ''}.${hasSkipped ? ' Records are arriving too fast to show them all. Pause to browse without gaps.' : ''}`;
}

const UnavailablePartitions = ({ of }) =>
  of.length > 0 &&
  html`
  <p class="notice warning" role="status">
    Not searched because there is no leader: ${count(of.length, 'partition')} (${of.slice(0, LISTED_PARTITIONS_MAX).join(', ')}${of.length > LISTED_PARTITIONS_MAX && ', …'}).
  </p>`;

function SearchResults({ topic, criteria, query, view, onRestart }) {
  const [, redraw] = useState();
  const [isPaused, setPaused] = useState(false);
  const search = useMemo(() => new Search({ topic, ...criteria, columns: query.columns }, () => redraw({})), []);
  const followed = useRef(view.topic.written);
  useEffect(() => {
    search.more();
    return () => search.close();
  }, []);
  useEffect(() => {
    const needsRefresh =
      followed.current !== view.topic.written ||
      search.unsearched ||
      search.unavailablePartitions.length ||
      (search.failure && search.failure.status !== 400);
    if (needsRefresh && !criteria.from && !isPaused && !search.isBusy) {
      followed.current = view.topic.written;
      search.follow();
    }
  }, [view.at_ms, isPaused]);

  const { records, remaining, unavailablePartitions, absentFields } = search;
  const columns = chosenColumns(query);
  const decoding = { decode: true, keyDeserializer: criteria.keyDeserializer, valueDeserializer: criteria.valueDeserializer };
  const deadLetters = records.filter(isDeadLetter);
  const save = async (as, form) => {
    if (search.failure?.status === 400) throw search.failure;
    if (unavailablePartitions.length)
      throw new Error('Cannot download while a partition has no leader. Limit the search to a partition that has one.');
    await download(`${topic}${form.columns ? '-table' : ''}.${as}`, '/stream', {
      ...criteria,
      topics: topic,
      ...search.downloadQuery,
      follow: false,
      incomparable: search.incomparable.length ? 'skip' : 'fail', // The page has shown that such records are left out.
      ...form,
      as,
    });
    if (records.some(record => record.transaction))
      announce(
        'The file includes aborted or pending records, marked in the field "transaction". Clear "Include uncommitted" to omit them.',
      );
  };
  const more = () => {
    setPaused(true);
    search.more();
  };
  return html`
    <div class="toolbar">
      <${Badge} tone=${criteria.from || isPaused ? '' : 'good'}>${criteria.from ? 'oldest first' : isPaused ? 'paused' : 'live'}<//>
      <p class="muted grow">${describeProgress(search, records.length)}</p>
      ${search.evicted > 0 && html`<button onClick=${onRestart}>First page</button>`}
      <${Switch} name="uncommitted" query=${query}>Include uncommitted<//>
      <${ColumnChooser} records=${records} query=${query} />
      ${!criteria.from && html`<button onClick=${() => setPaused(!isPaused)}>${isPaused ? 'Resume' : 'Pause'}</button>`}
      ${deadLetters.length > 0 && html`<${Resend} label="Send ${number(deadLetters.length)} back" records=${deadLetters} />`}
      ${[
        ['ndjson', 'Download JSON', { stored: true }, 'with their exact bytes, for produce --input json'],
        ['csv', 'Download CSV', { stored: true }, 'with each value in one column, for a spreadsheet or produce --input csv'],
        ['csv', 'Download table', { columns: columns.join(',') || '*' }, 'as CSV with one column per field'],
      ].map(
        ([as, label, form, purpose]) => html`
        <button title="Downloads all matching records, including those not shown, ${purpose}" onClick=${() => save(as, form).catch(failure => announce(failure.message))}>${label}</button>`,
      )}
    </div>
    <${Failure} of=${search.failure} />
    <${UnavailablePartitions} of=${unavailablePartitions} />
    ${search.searched > 0 && absentFields.map(field => html`<p class="notice warning" role="status">No searched record has the field <code>${field}</code>.</p>`)}
    ${search.incomparable.map(reason => html`<p class="notice warning" role="status">Records were left out, because ${reason}.</p>`)}
    ${
      records.length > 0 &&
      html`
      <div class="card records">
        <div aria-hidden="true"><span>Time (${ZONE})</span><span>Partition · offset</span><span>Key</span>${columns.length ? html`<span class="cells">${columns.map(name => html`<span class="cell">${name}</span>`)}</span>` : html`<span>Value</span>`}</div>
        ${records.map(record => html`<${Record} key="${record.partition} ${record.offset}" record=${record} decoding=${decoding} columns=${columns} onOpen=${() => setPaused(true)} />`)}
      </div>`
    }
    ${
      !records.length &&
      search.ranges.length > 0 &&
      html`
      <div class="card empty">${remaining || unavailablePartitions.length ? 'Nothing found so far.' : search.searched ? 'No record matches.' : 'No records here yet.'}</div>`
    }
    ${
      remaining > 0 &&
      html`
      <div class="pager"><span class="muted">${count(remaining, 'offset')} not searched yet</span><button onClick=${more}>${criteria.from ? 'Newer' : 'Older'} records</button></div>`
    }`;
}

export default function Records({ name, query }) {
  const live = useLive(path`/live/topics/${name}`, { limit: 1 });
  const [round, setRound] = useState(0);
  const restart = () => setRound(round + 1);
  const criteria = {
    ...Object.fromEntries(FIELDS.map(field => [field.name, query[field.name]])),
    from: withZone(query.from),
    until: withZone(query.until),
    isolation: query.uncommitted && 'read_uncommitted',
    decode: true,
  };
  return html`
    <${TopicHeader} name=${name} tab="/records" live=${live}><${Produce} label="Produce" variant="primary" topic=${name} /><//>
    ${live.view && html`<${SearchForm} query=${query} onSearch=${restart} /><${SearchResults} key=${live.view.topic.id + asText(criteria) + query.columns + round} onRestart=${restart} topic=${name} criteria=${criteria} query=${query} view=${live.view} />`}`;
}
