package io.milena.broker.configs;

import io.milena.broker.AuditLog;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Validates and applies changes to the log levels of this node, with Kafka's errors (KIP-412). */
public record LogLevelAlteration(int nodeId, LogLevels loggers) {

  /** Applies all changes, or none if one is invalid. The caller must have authorized the client. */
  ApiError alter(
      RequestContext context,
      String resourceName,
      List<ConfigChange> changes,
      boolean validateOnly) {
    if (!resourceName.equals(Integer.toString(nodeId))) {
      return new ApiError(
          Errors.INVALID_REQUEST,
          "Unexpected broker id, expected " + nodeId + ", but received " + resourceName);
    }
    Set<String> known = loggers.levels().keySet();
    for (ConfigChange change : changes) {
      ApiError error = validate(change, known);
      if (error.isFailure()) {
        return error;
      }
    }
    if (!validateOnly) {
      // The audit log comes first, because a change may disable it.
      changes.forEach(change -> AuditLog.changed(context, describe(change)));
      changes.forEach(this::apply);
    }
    return ApiError.NONE;
  }

  private static ApiError validate(ConfigChange change, Set<String> known) {
    if (!known.contains(change.name())) {
      return new ApiError(Errors.INVALID_CONFIG, "Logger " + change.name() + " does not exist!");
    }
    return switch (change.operation()) {
      case SET ->
          LogLevels.LEVELS.contains(change.value().orElse(""))
              ? ApiError.NONE
              : new ApiError(
                  Errors.INVALID_CONFIG,
                  "Cannot set the log level of %s to %s: the supported levels are %s"
                      .formatted(
                          change.name(),
                          change.value().orElse(null),
                          String.join(", ", LogLevels.LEVELS)));
      case DELETE ->
          change.name().equals(LogLevels.ROOT)
              ? new ApiError(
                  Errors.INVALID_REQUEST,
                  "Removing the log level of the root logger is not allowed")
              : ApiError.NONE;
      case APPEND, SUBTRACT ->
          new ApiError(
              Errors.INVALID_REQUEST,
              change.operation() + " operation is not allowed for the BROKER_LOGGER resource");
    };
  }

  private static String describe(ConfigChange change) {
    return change.operation() == ConfigChange.Operation.SET
        ? "set the log level of " + change.name() + " to " + change.value().orElseThrow()
        : "reset the log level of " + change.name();
  }

  private void apply(ConfigChange change) {
    if (change.operation() == ConfigChange.Operation.SET) {
      loggers.set(change.name(), change.value().orElseThrow());
    } else {
      loggers.reset(change.name());
    }
  }
}
