package io.milena.cluster.fencing;

/**
 * Reports that the process of another node has exited. When it is published on the event stream,
 * that node is removed from the Akka cluster as soon as it is fenced.
 *
 * @param nodeEpoch the epoch of the process's registration
 */
public record ProcessExited(long nodeEpoch) implements FencingDowning.Command {}
