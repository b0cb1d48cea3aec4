package io.milena.common;

/**
 * Marks a message that nodes send to each other over Akka remoting. These are immutable control
 * messages that consist of IDs and numbers. Jackson serializes them as CBOR, except for the Raft
 * messages (see the bindings in reference.conf). Java serialization is disabled, so a message
 * without this marker cannot be sent to another node.
 */
public interface ClusterMessage {}
