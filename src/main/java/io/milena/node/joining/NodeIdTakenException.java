package io.milena.node.joining;

import io.milena.node.settings.StartupException;

/** Thrown if the node ID is registered with another data directory. */
public final class NodeIdTakenException extends StartupException {

  private static final long serialVersionUID = 1;

  NodeIdTakenException(String message) {
    super(message);
  }
}
