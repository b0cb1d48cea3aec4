package io.milena.metadata.journal;

/**
 * An event of a persistent actor.
 *
 * @param sequenceNumber the actor's sequence number, which starts at 1 and increases
 * @param data the serialized event, which must not be modified
 */
@SuppressWarnings("ArrayRecordComponent") // bulk data, never compared
record StoredEvent(long sequenceNumber, byte[] data) {}
