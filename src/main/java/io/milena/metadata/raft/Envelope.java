package io.milena.metadata.raft;

/**
 * A message together with the ID of the node that it is addressed to.
 *
 * @param waitsForDisk whether the message must be held back until all earlier changes are durable.
 *     Otherwise it depends on none of them, and should be sent at once.
 */
public record Envelope(int to, Message message, boolean waitsForDisk) {}
