// A search in a topic's records, which knows at each moment how much it has looked at.
import { ask } from './api.js';

const PAGE = 50;
const SHOWN_MAX = 500;
const SHOWN_BYTES = 2048;

/** After so many requests without a full page, the user is asked whether to go on. */
const REQUESTS_MAX = 20;

/** Characters of a position that a header takes, also through a proxy. */
const HEADER_MAX = 4000;

/**
 * Without `from` it reads backward from the topic's end, and takes up what comes after that; else forward. What it has are stretches of
 * the log without a gap between them, each with the position at which reading goes on below it.
 */
export class Search {
  stretches = [];
  isBusy = false;
  /** Whether records came faster than anybody reads, so that it has jumped to the newest. */
  hasJumped = false;
  /** Offsets that have come since, and are not searched yet. */
  behind = 0;
  /** Partitions whose records are missing here, as they had no leader. */
  leftOut = [];
  failure = null;
  #end = null;
  #last = Promise.resolve();
  #searchedAbove = 0;
  #leaving = new AbortController();

  /** @param {object} query of GET /records @param {() => void} changed is told of each step */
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

  /** Looks for another page of records. */
  more() {
    this.#run(async () => {
      for (let found = 0, requests = 0; found < PAGE && requests < REQUESTS_MAX; requests++) {
        if (this.stretches.at(-1)?.next === null) return;
        const stretch = await this.#read(this.from ? 'forward' : 'backward', this.stretches.at(-1)?.next, PAGE - found);
        this.#end ??= stretch.end;
        this.leftOut = [...new Set([...this.leftOut, ...stretch.left_out])];
        this.stretches.push(stretch);
        found += stretch.records.length;
        while (this.records.length > SHOWN_MAX) this.#searchedAbove += this.stretches.shift().searched;
        this.changed();
      }
    });
  }

  /** Takes up what was written since it last looked. */
  follow() {
    this.#run(async () => {
      const newer = this.#end && !this.#searchedAbove && (await this.#read('forward', this.#end, 2 * PAGE));
      this.hasJumped = Boolean(newer?.next) && newer.records.length === 2 * PAGE;
      // What a partition brings back with it belongs between the records that are shown.
      // A record whose transaction was open is read again, for its outcome.
      const hasPending = this.records.some(record => record.transaction === 'pending');
      if (!newer || hasPending || this.hasJumped || String(newer.left_out) !== String(this.leftOut)) {
        const newest = await this.#read('backward', null, PAGE);
        [this.stretches, this.#end, this.#searchedAbove, this.behind, this.leftOut] = [[newest], newest.end, 0, 0, newest.left_out];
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
      query: { ...this.query, direction, limit, cut: SHOWN_BYTES, from: position ? null : this.from },
      signal: this.#leaving.signal,
    };
    return position?.length > HEADER_MAX
      ? ask('POST', '/records:search', { ...options, body: { position } })
      : ask('GET', '/records', { ...options, headers: position && { 'Last-Event-ID': position } });
  }

  /** One after the other: each begins at the positions that the last has left. */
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

/** One record in full: as its bytes are, or decoded as the parameters in `decoding` specify. */
export async function whole({ topic, partition, offset }, decoding) {
  const { records, left_out } = await ask('GET', '/records', { query: { topic, partition, from: offset, direction: 'forward', limit: 1, ...decoding } });
  if (left_out.length) throw new Error(`Partition ${partition} has no leader now`);
  if (records[0]?.offset !== offset) throw new Error('This record is no longer in the log');
  return records[0];
}
