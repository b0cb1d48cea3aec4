// Hooks that load the data of a page. The node streams updates for as long as the page is visible.
import { useEffect, useRef, useState } from './html.js';
import { search } from './address.js';
import { get, parse, request } from './api.js';

const RETRY_MS = [500, 1000, 2000, 5000];
const POLL_MS = 2000;
const SAMPLES_MAX = 900;

/**
 * Runs an effect while the page is visible. The cleanup runs inside the event handler, because the browser freezes a page that the user
 * leaves before it renders again. The page would otherwise hold one of the six connections that a browser opens to a node.
 */
function useWhileVisible(begin, causes) {
  useEffect(() => {
    let end;
    const changed = () => {
      end?.();
      end = document.hidden ? undefined : begin();
    };
    changed();
    document.addEventListener('visibilitychange', changed);
    return () => {
      document.removeEventListener('visibilitychange', changed);
      end?.();
    };
  }, causes);
}

/** Reads a stream of JSON lines. It uses fetch because EventSource can neither send credentials nor report why a request was rejected. */
async function readLines(path, signal, take) {
  const reader = (await request('GET', path, { signal })).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let chunk; !(chunk = await reader.read().catch(() => ({ done: true }))).done; ) {
    const lines = (rest + chunk.value).split('\n');
    rest = lines.pop();
    lines.forEach(line => take(parse(line)));
  }
}

/**
 * Subscribes to one of the node's live views (/live/…) and reconnects when the stream ends.
 *
 * @returns {{view?: object, failure?: Error}} both are set while the node is unreachable and the last view is still useful
 */
export function useLive(path, query) {
  const [state, setState] = useState({});
  const address = path + search(query);
  useWhileVisible(() => {
    const leaving = new AbortController();
    let tries = 0;
    let timer;
    const follow = async () => {
      const failure = await readLines(address, leaving.signal, changes => {
        tries = 0;
        setState(({ view }) => ({ view: { ...view, ...changes } }));
      }).catch(thrown => thrown);
      if (leaving.signal.aborted) return;
      if (failure) setState(({ view }) => ({ failure, view: failure.status >= 400 && failure.status < 500 ? undefined : view }));
      timer = setTimeout(follow, RETRY_MS[Math.min(tries++, RETRY_MS.length - 1)]);
    };
    follow();
    return () => {
      leaving.abort();
      clearTimeout(timer);
    };
  }, [address]);
  return state;
}

/** Like {@link useLive}, for resources that have no live view. Polls the resource while the page is visible. */
export function usePolled(path, query) {
  const [state, setState] = useState({});
  useWhileVisible(() => {
    let isWanted = true;
    const poll = async () => {
      if (!isWanted) return;
      const next = await get(path, query).then(answer => ({ view: { ...answer, at_ms: Date.now(), complete: true } }), failure => ({ failure }));
      if (isWanted) setState(({ view }) => ({ view, ...next }));
      setTimeout(poll, POLL_MS);
    };
    poll();
    return () => (isWanted = false);
  }, [path + search(query)]);
  return state;
}

/**
 * Calls `ask` once, and again whenever one of `causes` changes, such as a view's metadata_index.
 *
 * @returns {{answer?: any, failure?: Error}}
 */
export function useAnswer(ask, causes) {
  const [state, setState] = useState({});
  useEffect(() => {
    let isWanted = true;
    ask().then(answer => ({ answer }), failure => ({ failure })).then(next => isWanted && setState(next));
    return () => (isWanted = false);
  }, causes);
  return state;
}

/** Samples each update of a view with `measure`. Returns the samples as columns for a plot, with the timestamps in the first column. */
export function useSamples(view, measure) {
  const samples = useRef([]).current;
  if (samples.at(-1)?.[0] !== view.at_ms) samples.push([view.at_ms, ...measure(view)]);
  samples.splice(0, samples.length - SAMPLES_MAX);
  return samples[0].map((_, column) => samples.map(sample => sample[column]));
}
