package io.milena.schema.store;

import org.jspecify.annotations.Nullable;

/** A response of the registry on a Kafka listener. */
public interface RegistryResponse {
  /** Returns the error message, or null on success. */
  @Nullable String errorMessage();

  /** Returns the error code of the registry's HTTP API, or 0 for success and other errors. */
  int errorCode();
}
