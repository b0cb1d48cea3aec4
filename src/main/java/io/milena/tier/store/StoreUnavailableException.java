package io.milena.tier.store;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a store is throttling, overloaded, unreachable or too slow. This indicates nothing
 * about the requested object.
 */
public final class StoreUnavailableException extends IOException {

  private static final long serialVersionUID = 1L;

  public StoreUnavailableException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
