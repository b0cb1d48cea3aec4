package io.milena.broker.configs;

import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Validates the aspects of a configuration change that only the receiving node can check, such as
 * whether the files it names are usable. The metadata quorum validates everything else.
 */
@FunctionalInterface
public interface ConfigCheck {

  /** A check that accepts every change. */
  ConfigCheck NONE = _ -> CompletableFuture.completedStage(Optional.empty());

  /**
   * Returns the error message for the client if the changes must be rejected, otherwise empty. Does
   * not block. A message is reported as INVALID_REQUEST, and a failed stage as INVALID_CONFIG.
   */
  CompletionStage<Optional<String>> rejectionReason(ConfigChanges changes);
}
