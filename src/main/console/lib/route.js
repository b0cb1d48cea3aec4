// The state of the current view is stored in the URL fragment, so that every view can be shared as a link.
import { useLayoutEffect, useState } from './html.js';

/** A template tag that percent-encodes the interpolated names: path`#/topics/${name}`. */
export const path = (texts, ...names) => String.raw(texts, ...names.map(encodeURIComponent));

/** Returns a query string such as `?a=1&b=2` for the parameters that have a value, or '' if there are none. An array repeats its parameter. */
export function search(parameters = {}) {
  const present = Object.entries(parameters)
    .flatMap(([name, values]) => [values].flat().map(value => [name, value]))
    .filter(([, value]) => (value ?? '') !== '');
  return present.length ? `?${new URLSearchParams(present)}` : '';
}

function read() {
  const [, routePath, query] = /^#?([^?]*)\??(.*)$/.exec(location.hash);
  const decode = part => {
    try {
      return decodeURIComponent(part);
    } catch {
      return part; // A hand-typed URL may contain an unescaped %.
    }
  };
  return { routePath, parts: routePath.split('/').filter(Boolean).map(decode), query: Object.fromEntries(new URLSearchParams(query)) };
}

/** @returns {{parts: string[], query: Object<string, string>}} the current route; the component renders again when it changes */
export function useRoute() {
  const [route, setRoute] = useState(read);
  useLayoutEffect(() => {
    const onChange = () => setRoute(read());
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
  return route;
}

/** Updates the query parameters of the current page without adding a browser history entry. */
export function setQuery(changes) {
  const { routePath, query } = read();
  location.replace(`#${routePath}${search({ ...query, ...changes })}`);
}

export const navigate = url => location.assign(url);
