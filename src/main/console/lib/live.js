// Hooks that load the data of a page. The node streams updates for as long as the page is visible.

import { parse, request, requestJson } from './api.js';
import { useEffect, useRef, useState } from './html.js';
import { search } from './route.js';

const RETRY_MS = [500, 1000, 2000, 5000];
const POLL_MS = 2000;
const SAMPLES_MAX = 900;

/**
 * Runs an effect while the page is visible. The cleanup runs inside the event handler, because the browser freezes a page that the user
 * leaves before it renders again. The page would otherwise hold one of the six connections that a browser opens to a node.
 */
function useWhileVisible(effect, dependencies) {
  useEffect(() => {
    let cleanup;
    const onVisibilityChange = () => {
      cleanup?.();
      cleanup = document.hidden ? undefined : effect();
    };
    onVisibilityChange();
    document.addEventListener('visibilitychange', onVisibilityChange);
    return () => {
      document.removeEventListener('visibilitychange', onVisibilityChange);
      cleanup?.();
    };
  }, dependencies);
}

/** Yields the complete lines of a response until it ends or fails. A caller that stops early closes the connection. */
export async function* linesOf(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  try {
    while (true) {
      const chunk = await reader.read().catch(() => ({ done: true }));
      if (chunk.done) return;
      const lines = (rest + chunk.value).split('\n');
      rest = lines.pop();
      yield* lines;
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

/** Reads a stream of JSON lines. It uses fetch because EventSource can neither send credentials nor report why a request was rejected. */
async function readLines(path, signal, onLine) {
  for await (const line of linesOf(await request('GET', path, { signal }))) onLine(parse(line));
}

/**
 * Subscribes to one of the node's live views (/live/…) and reconnects when the stream ends.
 *
 * @returns {{view?: object, failure?: Error}} both are set while the node is unreachable and the last view is still useful
 */
export function useLive(path, query) {
  const [state, setState] = useState({});
  const url = path + search(query);
  useWhileVisible(() => {
    const abortController = new AbortController();
    let attempts = 0;
    let timer;
    const follow = async () => {
      const failure = await readLines(url, abortController.signal, changes => {
        attempts = 0;
        setState(({ view }) => ({ view: { ...view, ...changes } }));
      }).catch(error => error);
      if (abortController.signal.aborted) return;
      if (failure) setState(({ view }) => ({ failure, view: failure.status >= 400 && failure.status < 500 ? undefined : view }));
      timer = setTimeout(follow, RETRY_MS[Math.min(attempts++, RETRY_MS.length - 1)]);
    };
    follow();
    return () => {
      abortController.abort();
      clearTimeout(timer);
    };
  }, [url]);
  return state;
}

/** Like {@link useLive}, for resources that have no live view. Polls the resource while the page is visible, with POST if there is a `body`. */
export function usePolled(path, query, body) {
  const [state, setState] = useState({});
  useWhileVisible(() => {
    let isActive = true;
    const poll = async () => {
      if (!isActive) return;
      const next = await requestJson(body ? 'POST' : 'GET', path, { query, body }).then(
        result => ({ view: { ...result, at_ms: Date.now(), complete: true } }),
        failure => ({ failure }),
      );
      if (isActive) setState(({ view }) => ({ view, ...next }));
      setTimeout(poll, POLL_MS);
    };
    poll();
    return () => (isActive = false);
  }, [path + search(query)]);
  return state;
}

/**
 * Calls `load` once, and again whenever one of `dependencies` changes, such as a view's metadata_index.
 *
 * @returns {{result?: any, failure?: Error}}
 */
export function useAsync(load, dependencies) {
  const [state, setState] = useState({});
  useEffect(() => {
    let isActive = true;
    load()
      .then(
        result => ({ result }),
        failure => ({ failure }),
      )
      .then(next => isActive && setState(next));
    return () => (isActive = false);
  }, dependencies);
  return state;
}

/** Samples each update of a view with `measure`. Returns the samples as columns for a plot, with the timestamps in the first column. */
export function useSamples(view, measure) {
  const samples = useRef([]).current;
  if (samples.at(-1)?.[0] !== view.at_ms) samples.push([view.at_ms, ...measure(view)]);
  samples.splice(0, samples.length - SAMPLES_MAX);
  return samples[0].map((_, column) => samples.map(sample => sample[column]));
}
