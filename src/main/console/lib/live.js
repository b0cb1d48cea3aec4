// How pages get their facts: the node sends what changes, for as long as the page can be seen.
import { useEffect, useRef, useState } from './html.js';
import { search } from './address.js';
import { get, parse, request } from './api.js';

const RETRY_MS = [500, 1000, 2000, 5000];
const POLL_MS = 2000;
const SAMPLES_MAX = 900;

/**
 * An effect that lasts while the page can be seen. It ends within the event: a page that is left is frozen before it renders again,
 * and would keep one of the six connections that a browser makes to a node.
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

/** By fetch, as EventSource can neither send a login nor tell why it was refused. */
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
 * Follows one of the node's views, /live/…, and comes again when that ends.
 *
 * @returns {{view?: object, failure?: Error}} both, while the node is away and what it said last is still of use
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

/** As {@link useLive}, of what the node does not watch itself: it is asked again and again while the page can be seen. */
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
 * Asks once, and again whenever one of `causes` changes, such as a view's metadata_index.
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

/** What `measure` made of each state of a view since the page was opened, as columns for plots: times first. */
export function useSamples(view, measure) {
  const samples = useRef([]).current;
  if (samples.at(-1)?.[0] !== view.at_ms) samples.push([view.at_ms, ...measure(view)]);
  samples.splice(0, samples.length - SAMPLES_MAX);
  return samples[0].map((_, column) => samples.map(sample => sample[column]));
}
