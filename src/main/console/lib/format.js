// Formatting of numbers, units and times. An unknown value is shown as a dash, never as 0.

const orDash = format => value => (value === null || value === undefined ? '–' : format(value));
const INTEGER_FORMAT = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const threeDigits = value => String(Number(value.toPrecision(3)));

function scaled(value, units) {
  const power = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log10(threeDigits(value)) / 3)));
  return threeDigits(value / 1000 ** power) + units[power];
}

export const number = orDash(INTEGER_FORMAT.format);
export const short = orDash(value => scaled(value, ['', ' k', ' M', ' G', ' T']));
export const bytes = orDash(value => scaled(Math.round(value), [' B', ' kB', ' MB', ' GB', ' TB', ' PB']));
export const rate = orDash(value => `${short(value)}/s`);
export const byteRate = orDash(value => `${bytes(value)}/s`);
export const cores = orDash(value => value.toFixed(2));
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;

/** Formats milliseconds in the largest unit for which the value is at least 2. */
export const duration = orDash(ms => {
  const [unit, size] = [
    ['days', 864e5],
    ['h', 36e5],
    ['min', 6e4],
  ].find(([, each]) => ms >= 2 * each) ?? ['s', 1000];
  const value = Math.max(0, ms) / size;
  return `${value < 10 ? Number(value.toFixed(1)) : number(value)} ${unit}`;
});

/** Formats the time since `ms`. `nowMs` comes from the node, because the browser's clock may differ. */
export const ago = (ms, nowMs) =>
  ms === null ? '–' : nowMs - ms < 2000 ? 'now' : `${duration(Math.round((nowMs - ms) / 1000) * 1000)} ago`;

const twoDigits = value => String(Math.floor(value)).padStart(2, '0');

/** Returns the UTC offset of the browser's time zone at a date, such as +01:00. */
function offset(date) {
  const minutes = Math.abs(date.getTimezoneOffset());
  return `${date.getTimezoneOffset() > 0 ? '-' : '+'}${twoDigits(minutes / 60)}:${twoDigits(minutes % 60)}`;
}

/** The name of the browser's time zone, such as Europe/Berlin. */
export const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Formats as 2026-01-31 12:00:00.000 +01:00 in the browser's time zone. A timestamp that is out of range is shown as a plain number. */
export function timestamp(ms) {
  if (!(ms >= 0 && ms < 2e14)) return String(ms);
  const date = new Date(ms);
  return `${new Date(ms - date.getTimezoneOffset() * 6e4).toISOString().slice(0, -1).replace('T', ' ')} ${offset(date)}`;
}

const today = () => timestamp(Date.now()).slice(0, 10);

/** Formats a timestamp without milliseconds, and omits the date if it is today. */
export const time = ms => timestamp(ms).replace(/\.\d+/, '').replace(`${today()} `, '');

/**
 * Adds the browser's UTC offset to a date or time that was typed without one, because the node would assume UTC. A time without a date
 * refers to today. Any other input is returned unchanged for the node to parse.
 */
export function withZone(input) {
  const dated = input
    ?.trim()
    .replace(/(?<=^|\d[T ])(?=\d:\d\d)/, '0')
    .replace(/^(?=\d\d:\d\d)/, `${today()} `);
  const [, day, clock = '00:00'] = /^(?:timestamp:)?(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d[:.\d]*))?$/i.exec(dated) ?? [];
  const date = new Date(`${day}T${clock}`);
  return day && !Number.isNaN(date.getTime()) ? `${day} ${clock} ${offset(date)}` : dated;
}

/** Converts an identifier such as PreparingRebalance or DESCRIBE_CONFIGS to words. */
export const words = name =>
  name[0] +
  name
    .slice(1)
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .replaceAll('_', ' ')
    .toLowerCase();

export const toBase64 = text => btoa(new TextEncoder().encode(text).reduce((all, byte) => all + String.fromCharCode(byte), ''));

export function fromBase64(base64) {
  const binary = atob(base64);
  return new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i));
}
