package io.milena.metadata.raft;

/** A message together with the ID of the node that it is addressed to. */
public record Envelope(int to, Message message) {}
