package io.milena.broker.monitor.health;

import java.util.Locale;

/** The state of a node, as used in diagnostics. */
public enum NodeState {
  /** The node is registered and serving. */
  LIVE("is live and catching up, unless its log is offline"),

  /**
   * The node is registered, but has missed heartbeats, is stopping, or has not yet caught up with
   * the metadata.
   */
  FENCED("is fenced: stopped, unreachable or starting"),

  /** The node is registered, but did not respond to a request. */
  UNRESPONSIVE("does not respond"),

  /** The node is running, but rejects a metadata leader that lacks committed metadata. */
  DIVERGED("has diverged metadata"),

  /** The node is not registered. */
  UNKNOWN("is not registered");

  private final String asMissingReplica;

  NodeState(String asMissingReplica) {
    this.asMissingReplica = asMissingReplica;
  }

  /**
   * Returns a phrase that explains why the node's replica is missing, and that completes "node 3
   * ...".
   */
  public String asMissingReplica() {
    return asMissingReplica;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
