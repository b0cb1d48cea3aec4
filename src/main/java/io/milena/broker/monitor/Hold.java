package io.milena.broker.monitor;

/**
 * Expired records that the built-in retention keeps in a partition.
 *
 * @param reader the reader that is furthest behind
 * @param offsets the number of expired offsets that it still needs
 * @param bytes the size of the expired records on the leader's disk
 */
public record Hold(Reader reader, long offsets, long bytes) {}
