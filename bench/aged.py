"""Measures the heap of a node whose active segments are full of index entries. See bench/README.md."""
import contextlib
import time

import machine
import wire

NAME, PARTITIONS, ENTRIES = 'aged', 400, 262_144  # a segment of 1 GiB has an entry for every 4 KiB
TIMEOUT_S = 1800


def full_indexes(side, scale):
    """Appends tiny batches to the files of a killed node, because producing them would take far longer. Its recovery then indexes them."""
    entries = round(ENTRIES * scale)
    side.wipe()
    side.start('first')
    try:
        wire.create_topic(side.endpoint, NAME, PARTITIONS, {'index.interval.bytes': '1'}, timeout_s=TIMEOUT_S)
        wire.await_available(side.endpoint, NAME, PARTITIONS, time.monotonic() + TIMEOUT_S)
        wire.produce_to_each(side.endpoint, NAME, PARTITIONS)
        young_bytes = machine.live_heap_bytes(*side.pids)
        side.kill()
        _append_batches(side.segments(NAME), entries)
        started_at = time.monotonic()
        side.start('second', timeout_s=TIMEOUT_S)
        wire.await_available(side.endpoint, NAME, PARTITIONS, started_at + TIMEOUT_S)
        restart_s = time.monotonic() - started_at
        with contextlib.closing(wire.Connection(side.endpoint, TIMEOUT_S)) as connection:
            results = connection.produce(NAME, list(range(PARTITIONS)), b'last')
        if any(result != (wire.NONE, entries + 1) for result in results.values()):
            raise wire.WireError('%s has not recovered all batches' % side.name)
        label = '%d active segments with %d index entries: ' % (PARTITIONS, entries)
        figures = {label + 'live heap before they were filled, MB': young_bytes / 1e6,
                   label + 'live heap, MB': machine.live_heap_bytes(*side.pids) / 1e6,
                   label + 'restart after kill -9, s': restart_s}
    finally:
        side.kill()
        side.wipe()
    return {'kind': 'partitions', 'side': side.name, 'figures': {name: round(value, 1) for name, value in figures.items()}}


def _append_batches(segments, count):
    """Appends batches with increasing timestamps to segments that have one batch, in the leader epoch of that batch."""
    now_ms = int(time.time() * 1000)
    batches = [wire.single_record_batch(b'', offset, now_ms + offset) for offset in range(1, count + 1)]
    by_epoch = {}
    for path in segments:
        with open(path, 'rb') as segment:
            epoch = segment.read(16)[12:]
        if epoch not in by_epoch:
            by_epoch[epoch] = b''.join(batch[:12] + epoch + batch[16:] for batch in batches)  # the checksum does not cover the epoch
        with open(path, 'ab') as segment:
            segment.write(by_epoch[epoch])
