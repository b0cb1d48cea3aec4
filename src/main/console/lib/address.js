// What is shown is in the address, behind its #: so every view is a link that can be shared.
import { useLayoutEffect, useState } from './html.js';

/** A tag for paths, whose names may have any characters: path`#/topics/${name}`. */
export const path = (texts, ...names) => String.raw(texts, ...names.map(encodeURIComponent));

/** `?a=1&b=2` of those parameters that have a value; nothing if none has. */
export function search(parameters = {}) {
  const given = Object.entries(parameters).filter(([, value]) => (value ?? '') !== '');
  return given.length ? `?${new URLSearchParams(given)}` : '';
}

function read() {
  const [, place, query] = /^#?([^?]*)\??(.*)$/.exec(location.hash);
  const decode = part => {
    try {
      return decodeURIComponent(part);
    } catch {
      return part; // Typed by hand, with a % in it.
    }
  };
  return { place, parts: place.split('/').filter(Boolean).map(decode), query: Object.fromEntries(new URLSearchParams(query)) };
}

/** @returns {{parts: string[], query: Object<string, string>}} the address, as it changes */
export function useAddress() {
  const [address, setAddress] = useState(read);
  useLayoutEffect(() => {
    const changed = () => setAddress(read());
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  return address;
}

/** Changes parameters of this page; Back still leads to the page before. */
export function setQuery(changes) {
  const { place, query } = read();
  location.replace(`#${place}${search({ ...query, ...changes })}`);
}

export const go = address => location.assign(address);
