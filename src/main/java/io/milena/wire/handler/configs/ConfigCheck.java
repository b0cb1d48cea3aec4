package io.milena.wire.handler.configs;

import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What only the node that is asked can tell of a change, such as whether the files that it names
 * are of use. All else is for the metadata group to judge.
 */
@FunctionalInterface
public interface ConfigCheck {

  /** Refuses nothing. */
  ConfigCheck NONE = _ -> CompletableFuture.completedStage(Optional.empty());

  /** Why the changes must not be made, for the client; empty if they may. Does not block. */
  CompletionStage<Optional<String>> refusal(ConfigChanges changes);
}
