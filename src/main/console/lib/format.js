// The one place for units. What is not known is shown as a dash, never as 0.

const known = format => value => (value === null || value === undefined ? '–' : format(value));
const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const threeDigits = value => String(Number(value.toPrecision(3)));

function scaled(value, units) {
  const power = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log10(threeDigits(value)) / 3)));
  return threeDigits(value / 1000 ** power) + units[power];
}

export const number = known(WHOLE.format);
export const short = known(value => scaled(value, ['', ' k', ' M', ' G', ' T']));
export const bytes = known(value => scaled(Math.round(value), [' B', ' kB', ' MB', ' GB', ' TB', ' PB']));
export const rate = known(value => `${short(value)}/s`);
export const byteRate = known(value => `${bytes(value)}/s`);
export const cores = known(value => value.toFixed(2));
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;

/** Of milliseconds, in the largest unit of which there are two. */
export const duration = known(ms => {
  const [unit, size] = [['days', 864e5], ['h', 36e5], ['min', 6e4]].find(([, each]) => ms >= 2 * each) ?? ['s', 1000];
  const value = Math.max(0, ms) / size;
  return `${value < 10 ? Number(value.toFixed(1)) : number(value)} ${unit}`;
});

/** By the node's clock, which the browser's may not agree with. */
export const ago = (ms, nowMs) => (ms === null ? '–' : nowMs - ms < 2000 ? 'now' : `${duration(Math.round((nowMs - ms) / 1000) * 1000)} ago`);

/** 2026-01-31 12:00:00.000 in the browser's zone; the number itself where a producer has set one that is no time. */
export function timestamp(ms) {
  if (!(ms >= 0 && ms < 2e14)) return String(ms);
  return new Date(ms - new Date(ms).getTimezoneOffset() * 6e4).toISOString().slice(0, -1).replace('T', ' ');
}

/** To the second, and without the date if that is today's. */
export const time = ms => timestamp(ms).slice(0, 19).replace(timestamp(Date.now()).slice(0, 11), '');

/** PreparingRebalance and DESCRIBE_CONFIGS as words. */
export const words = name => name[0] + name.slice(1).replace(/([a-z])([A-Z])/g, '$1 $2').replaceAll('_', ' ').toLowerCase();

export const toBase64 = text => btoa(Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join(''));
export const fromBase64 = base64 => Uint8Array.from(atob(base64), character => character.charCodeAt(0));
