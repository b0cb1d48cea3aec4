package io.milena.network.peer;

import java.io.IOException;

/** A node does not support the version of an inter-node request; see {@link ServedVersions}. */
public final class VersionRejectedException extends IOException {

  private static final long serialVersionUID = 1L;

  public VersionRejectedException(String message) {
    super(message);
  }
}
