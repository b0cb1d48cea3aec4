package io.milena.node.disks;

import io.milena.node.settings.StartupException;

/**
 * Thrown if storage that the node depends on has failed, so that retrying the startup is pointless.
 */
public final class DisksFailedException extends StartupException {

  private static final long serialVersionUID = 1;

  public DisksFailedException(String message, Throwable cause) {
    super(message, cause);
  }

  public DisksFailedException(String message) {
    super(message);
  }
}
