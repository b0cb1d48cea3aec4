package io.milena.schema;

import java.util.List;

/**
 * The outcome of a request that modifies the registry.
 *
 * @param changes the records to append together, directly after the log state on which the decision
 *     was based; empty if nothing needs to change
 * @param result the response to return once the records are written
 */
public record Decision<T>(List<Change> changes, T result) {
  public Decision {
    changes = List.copyOf(changes);
  }
}
