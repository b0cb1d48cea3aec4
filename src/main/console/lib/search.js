// Searches the records of a topic and tracks how much of the topic has been scanned.
import { ask } from './api.js';

const PAGE = 50;
const SHOWN_MAX = 500;
const SHOWN_BYTES = 2048;

/** After this many requests without a full page of results, the search stops until the user continues it. */
const REQUESTS_MAX = 20;

/** The longest position, in characters, that is sent in a header. Proxies may reject longer headers. */
const HEADER_MAX = 4000;

/**
 * A search reads forward from `from`. Without `from`, it reads backward from the end of the topic and also follows new records. The
 * results are contiguous ranges of the log (`stretches`), each with the position at which the next range starts.
 */
export class Search {
  stretches = [];
  isBusy = false;
  /** Whether records arrived too fast to display, so that the search skipped to the newest ones. */
  hasJumped = false;
  /** The number of newly appended offsets that have not been searched yet. */
  behind = 0;
  /** The partitions that were not searched because they had no leader. */
  leftOut = [];
  failure = null;
  #end = null;
  #last = Promise.resolve();
  #searchedAbove = 0;
  #leaving = new AbortController();

  /** @param {object} query the parameters of GET /records @param {() => void} changed called after each step */
  constructor({ from, ...query }, changed) {
    Object.assign(this, { from, query, changed });
  }

  get records() {
    return this.stretches.flatMap(stretch => stretch.records);
  }

  get searched() {
    return this.stretches.reduce((sum, stretch) => sum + stretch.searched, this.#searchedAbove);
  }

  get remaining() {
    return this.stretches.at(-1)?.remaining ?? 0;
  }

  /** Fetches the next page of matching records. */
  more() {
    this.#run(async () => {
      for (let found = 0, requests = 0; found < PAGE && requests < REQUESTS_MAX; requests++) {
        if (this.stretches.at(-1)?.next === null) return;
        const stretch = await this.#read(this.from ? 'forward' : 'backward', this.stretches.at(-1)?.next, PAGE - found);
        this.#end ??= stretch.end;
        this.leftOut = [...new Set([...this.leftOut, ...stretch.unavailable_partitions])];
        this.stretches.push(stretch);
        found += stretch.records.length;
        while (this.records.length > SHOWN_MAX) this.#searchedAbove += this.stretches.shift().searched;
        this.changed();
      }
    });
  }

  /** Fetches the records that were appended since the last request. */
  follow() {
    this.#run(async () => {
      const newer = this.#end && !this.#searchedAbove && (await this.#read('forward', this.#end, 2 * PAGE));
      this.hasJumped = Boolean(newer?.next) && newer.records.length === 2 * PAGE;
      // Reload if a partition has a leader again, because its records belong between those already shown.
      // Also reload if a record's transaction was open, to show whether it committed or aborted.
      const hasPending = this.records.some(record => record.transaction === 'pending');
      if (!newer || hasPending || this.hasJumped || String(newer.unavailable_partitions) !== String(this.leftOut)) {
        const newest = await this.#read('backward', null, PAGE);
        [this.stretches, this.#end, this.#searchedAbove, this.behind, this.leftOut] = [[newest], newest.end, 0, 0, newest.unavailable_partitions];
        return;
      }
      if (newer.records.length) {
        const remaining = this.searched + this.remaining;
        this.stretches.unshift({ records: newer.records.reverse(), searched: newer.searched, remaining, next: this.#end });
      } else {
        this.stretches[0].searched += newer.searched;
      }
      [this.#end, this.behind] = [newer.next ?? newer.end, newer.remaining];
      while (this.records.length > SHOWN_MAX) this.stretches.pop();
    });
  }

  close() {
    this.#leaving.abort();
  }

  #read(direction, position, limit) {
    const options = {
      query: { ...this.query, direction, limit, truncate: SHOWN_BYTES, from: position ? null : this.from },
      signal: this.#leaving.signal,
    };
    return position?.length > HEADER_MAX
      ? ask('POST', '/records:search', { ...options, body: { position } })
      : ask('GET', '/records', { ...options, headers: position && { 'Last-Event-ID': position } });
  }

  /** Runs operations one at a time, because each starts at the positions where the previous one ended. */
  #run(steps) {
    this.#last = this.#last.then(async () => {
      this.isBusy = true;
      this.changed();
      this.failure = await steps().catch(failure => failure);
      this.isBusy = false;
      this.changed();
    });
  }
}

/** Fetches one record without truncation, either raw or decoded as the parameters in `decoding` specify. */
export async function whole({ topic, partition, offset }, decoding) {
  const { records, unavailable_partitions } = await ask('GET', '/records', { query: { topic, partition, from: offset, direction: 'forward', limit: 1, ...decoding } });
  if (unavailable_partitions.length) throw new Error(`Partition ${partition} currently has no leader`);
  if (records[0]?.offset !== offset) throw new Error('This record is no longer in the log');
  return records[0];
}
