// Searches the records of a topic and tracks how much of the topic has been scanned.
import { requestJson } from './api.js';

const PAGE = 50;
const SHOWN_MAX = 500;
const SHOWN_BYTES = 2048;

/** After this many requests without a full page of results, the search stops until the user continues it. */
const REQUESTS_MAX = 20;

/** The longest position, in characters, that is sent in a header. Proxies may reject longer headers. */
const HEADER_MAX = 4000;

/**
 * A search reads forward from `from`. Without `from`, it reads backward from the end of the topic and also follows new records. The
 * results are contiguous `ranges` of the log, each with the position at which the next range starts.
 */
export class Search {
  ranges = [];
  isBusy = false;
  /** Whether records arrived too fast to display, so that the search skipped to the newest ones. */
  hasSkipped = false;
  /** The number of newly appended offsets that have not been searched yet. */
  unsearched = 0;
  /** The partitions that were not searched because they had no leader. */
  unavailablePartitions = [];
  /** Why conditions of the filter could not be applied to some of the searched records. */
  incomparable = [];
  failure = null;
  #end = null;
  #absentFields = null;
  #last = Promise.resolve();
  #searchedInEvicted = 0;
  /** The number of matches that were shown earlier, and have made room for later ones. */
  evicted = 0;
  #abortController = new AbortController();

  /** @param {object} query the parameters of GET /records @param {() => void} changed called after each step */
  constructor({ from, ...query }, onChange) {
    Object.assign(this, { from, query, onChange });
  }

  get records() {
    return this.ranges.flatMap(range => range.records);
  }

  /** The parameters with which a download selects the same records. */
  get downloadQuery() {
    const { since, until } = this.query;
    return { since, until, from: since ?? (this.from || 'earliest') };
  }

  get searched() {
    return this.ranges.reduce((sum, range) => sum + range.searched, this.#searchedInEvicted);
  }

  /** The fields of the filter that none of the searched records has. */
  get absentFields() {
    return this.#absentFields ?? [];
  }

  get remaining() {
    return this.ranges.at(-1)?.remaining ?? 0;
  }

  /** Fetches the next page of matching records. */
  more() {
    this.#run(async () => {
      for (let found = 0, requests = 0; found < PAGE && requests < REQUESTS_MAX; requests++) {
        if (this.ranges.at(-1)?.next === null) return;
        const range = await this.#read(this.from ? 'forward' : 'backward', this.ranges.at(-1)?.next, PAGE - found);
        this.#end ??= range.end;
        this.unavailablePartitions = [...new Set([...this.unavailablePartitions, ...range.unavailable_partitions])];
        this.ranges.push(range);
        found += range.records.length;
        while (this.records.length > SHOWN_MAX) {
          const first = this.ranges.shift();
          this.#searchedInEvicted += first.searched;
          this.evicted += first.records.length;
        }
        this.onChange();
      }
    });
  }

  /** Fetches the records that were appended since the last request. */
  follow() {
    this.#run(async () => {
      const newer = this.#end && !this.#searchedInEvicted && (await this.#read('forward', this.#end, 2 * PAGE));
      this.hasSkipped = Boolean(newer?.next) && newer.records.length === 2 * PAGE;
      // Reload if a partition has a leader again, because its records belong between those already shown.
      // Also reload if a record's transaction was open, to show whether it committed or aborted.
      const hasPending = this.records.some(record => record.transaction === 'pending');
      if (!newer || hasPending || this.hasSkipped || String(newer.unavailable_partitions) !== String(this.unavailablePartitions)) {
        const newest = await this.#read('backward', null, PAGE);
        this.evicted = 0;
        [this.ranges, this.#end, this.#searchedInEvicted, this.unsearched, this.unavailablePartitions] = [
          [newest],
          newest.end,
          0,
          0,
          newest.unavailable_partitions,
        ];
        return;
      }
      if (newer.records.length) {
        const remaining = this.searched + this.remaining;
        this.ranges.unshift({ records: newer.records.reverse(), searched: newer.searched, remaining, next: this.#end });
      } else {
        this.ranges[0].searched += newer.searched;
      }
      [this.#end, this.unsearched] = [newer.next ?? newer.end, newer.remaining];
      while (this.records.length > SHOWN_MAX) this.ranges.pop();
    });
  }

  close() {
    this.#abortController.abort();
  }

  async #read(direction, position, limit) {
    const options = {
      query: { ...this.query, direction, limit, truncate: SHOWN_BYTES, from: position ? null : this.from },
      signal: this.#abortController.signal,
    };
    const page = await (position?.length > HEADER_MAX
      ? requestJson('POST', '/records:search', { ...options, body: { position } })
      : requestJson('GET', '/records', { ...options, headers: position && { 'Last-Event-ID': position } }));
    // A relative time must not move between the pages of one search.
    if (page.since_ms !== undefined) this.query.since = `timestamp:${page.since_ms}`;
    if (page.until_ms !== undefined) this.query.until = `timestamp:${page.until_ms}`;
    const { absent_fields = [], incomparable = [] } = page;
    this.incomparable = [...new Set([...this.incomparable, ...incomparable])];
    this.#absentFields = (this.#absentFields ?? absent_fields).filter(field => absent_fields.includes(field));
    return page;
  }

  /** Runs operations one at a time, because each starts at the positions where the previous one ended. */
  #run(steps) {
    this.#last = this.#last.then(async () => {
      this.isBusy = true;
      this.onChange();
      this.failure = await steps().catch(failure => failure);
      this.isBusy = false;
      this.onChange();
    });
  }
}

/** Fetches one record without truncation, either raw or decoded as the parameters in `decoding` specify. */
export async function fetchRecord({ topic, partition, offset }, decoding) {
  const { records, unavailable_partitions } = await requestJson('GET', '/records', {
    query: { topic, partition, from: offset, direction: 'forward', limit: 1, isolation: 'read_uncommitted', ...decoding },
  });
  if (unavailable_partitions.length) throw new Error(`Partition ${partition} currently has no leader`);
  if (records[0]?.offset !== offset) throw new Error('This record is no longer in the log');
  return records[0];
}
