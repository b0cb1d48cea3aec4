// An editor for SQL statements with their live results, and the persistent queries. The `service` URL parameter selects a SQL server.

import { Action } from '../components/form.js';
import { Failure, Header, Section, Status } from '../components/layout.js';
import { QUERY_COLUMNS, Result } from '../components/sql-result.js';
import { actions, Table } from '../components/table.js';
import { session as login } from '../lib/api.js';
import { html, useEffect, useMemo, useRef, useState } from '../lib/html.js';
import { usePolled } from '../lib/live.js';
import { setQuery } from '../lib/route.js';
import { isReadOnly, rangeAt, Session, statementsOf } from '../lib/sql.js';

const NO_SERVER = 50302;
const RESULTS_MAX = 20;
const RENDER_MS = 200;
const SHARED_SCRIPT_MAX = 4000;

/** Runs one script at a time. Its state changes in place, and is rendered a few times per second however fast rows arrive. */
function useScript(session) {
  const [, setVersion] = useState(0);
  const current = useRef({ results: [] });
  const timer = useRef();
  const render = () => {
    clearTimeout(timer.current);
    timer.current = undefined;
    setVersion(version => version + 1);
  };
  const renderSoon = () => (timer.current ??= setTimeout(render, RENDER_MS));
  const stop = () => current.current.abortController?.abort();
  useEffect(() => {
    addEventListener('pagehide', stop);
    return () => {
      removeEventListener('pagehide', stop);
      stop();
    };
  }, [session]);

  const start = async script => {
    stop();
    const statements = statementsOf(script);
    const run = { script, count: statements.length, results: [], state: 'Running', abortController: new AbortController() };
    const { signal } = run.abortController;
    current.current = run;
    render();
    try {
      if (login.read_only && !statements.every(isReadOnly)) throw new Error('This console is read-only, so nothing was executed.');
      for (const [index, statement] of statements.entries()) {
        const result = { index, statement: statement.text, warnings: [] };
        run.results = [...run.results, result].slice(-RESULTS_MAX);
        renderSoon();
        await session.run(statement, result, signal, renderSoon).finally(() => (result.isDone = true));
        result.isSuccess = true;
      }
      run.state = 'Finished';
    } catch (failure) {
      Object.assign(run, signal.aborted ? { state: 'Stopped' } : { state: 'Failed', failure });
    }
    render();
  };
  return { run: current.current, start, stop };
}

/** Shows the line of a script that the server has rejected, with the offending token marked. */
function Excerpt({ script, range: [start, end] }) {
  const before = script.slice(0, start).split('\n').at(-1).slice(-200);
  const after = script.slice(end).split('\n')[0].slice(0, 200);
  return html`<pre class="sql-excerpt">${before}<mark>${script.slice(start, end) || ' '}</mark>${after}</pre>`;
}

function Editor({ session, initial }) {
  const { run, start, stop } = useScript(session);
  const editor = useRef();
  const position = run.failure?.details?.position;
  const range = position && rangeAt(run.script, position);
  useEffect(() => {
    if (initial !== undefined) editor.current.value = initial; // A link fills in the editor, but never runs anything.
  }, [initial]);
  useEffect(() => {
    if (!range || editor.current.value !== run.script) return;
    editor.current.focus();
    editor.current.setSelectionRange(...range);
  }, [run.failure]);
  const submit = event => {
    event.preventDefault();
    const script = editor.current.value;
    setQuery({ sql: script.length <= SHARED_SCRIPT_MAX ? script : null });
    start(script);
  };
  const isRunning = run.state === 'Running';
  return html`
    <form onSubmit=${submit}>
      <label class="field">
        <span>Statements</span>
        <textarea ref=${editor} rows="6" required autocomplete="off" autocapitalize="off" spellcheck=${false} aria-keyshortcuts="Control+Enter"
          placeholder="SELECT * FROM orders EMIT CHANGES;"
          onKeyDown=${event => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && event.target.form.requestSubmit()} />
        <small>Every topic is a table. Try SHOW TOPICS or DESCRIBE followed by a topic. Ctrl+Enter runs the statements.</small>
      </label>
      <div class="actions">
        <span class="muted" role="status">${run.state}</span>
        <button type="button" aria-disabled=${!isRunning} onClick=${stop}>Stop</button>
        <button class="primary">Run</button>
      </div>
    </form>
    <${Failure} of=${run.failure} />
    ${range && html`<${Excerpt} script=${run.script} range=${range} />`}
    ${run.results.length === RESULTS_MAX && run.results[0].index > 0 && html`<p class="muted">Only the last ${RESULTS_MAX} results are shown.</p>`}
    ${run.results.map(result => html`<${Result} key=${result.index} of=${result} isNamed=${run.count > 1} />`)}`;
}

function Controls({ session, query: { id, state, queryString } }) {
  const control = (label, effect, isDangerous) => {
    const submit = async () => (await session.execute(`${label} \`${id.replaceAll('`', '``')}\``))[0].commandStatus.message;
    return html`
      <${Action} label=${label} title="${label} ${id}" variant="plain" isDangerous=${isDangerous} onSubmit=${submit}>
        <p>${effect}</p>
        <pre tabindex="0">${queryString}</pre>
      <//>`;
  };
  return html`
    ${state === 'PAUSED' ? control('Resume', 'The query continues from where it stopped.') : control('Pause', 'The query stops processing records, and keeps its state.')}
    ${control('Terminate', 'The query stops permanently, and its state is deleted. Its topic remains.', true)}`;
}

export default function Sql({ query: { service, sql } }) {
  const session = useMemo(() => new Session(service), [service]);
  const live = usePolled('/ksql', { service }, { ksql: 'SHOW QUERIES' });
  const hasNoServer = live.failure?.details?.error_code === NO_SERVER;
  const columns = [...QUERY_COLUMNS, actions(query => html`<${Controls} session=${session} query=${query} />`)];
  return html`
    <${Header} title="SQL" note=${service && `Service ${service}`} />
    ${
      hasNoServer &&
      html`
      <p class="notice warning" role="status">
        No SQL server is running. To start one, run <code>bin/milena sql start --daemon${service && ` -o ksql.service.id=${service}`}</code>
      </p>`
    }
    <${Editor} session=${session} initial=${sql} />
    ${
      !hasNoServer &&
      html`
      <${Section} title="Persistent queries">
        <${Status} of=${live} />
        ${
          live.view &&
          html`
          <${Table} label="Persistent queries" columns=${columns} rows=${live.view[0].queries} id=${query => query.id}>
            No persistent queries yet. <code>CREATE TABLE … AS SELECT</code> starts one.
          <//>`
        }
      <//>`
    }`;
}
