package io.milena.sql.kafka;

import io.milena.network.peer.PrivateClient;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.client.RegistryClient;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.format.SchemaLookup;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** The schemas in the cluster's registry, with errors for SQL users. This class is thread-safe. */
public final class RegistrySchemas implements SchemaLookup {

  private static final int TIMEOUT_MS = 30_000;

  private final RegistryClient registry;

  /**
   * Creates a lookup.
   *
   * @param bootstrap a comma-separated list of HOST:PORT
   * @param client supplies the current credentials
   */
  public RegistrySchemas(String bootstrap, Supplier<PrivateClient> client) {
    this.registry =
        new RegistryClient(
            bootstrap.isEmpty() ? List.of() : addresses(bootstrap), client, TIMEOUT_MS);
  }

  @Override
  public Optional<LoadedSchema> latest(String topic, boolean isKey) {
    return call(() -> registry.latest(topic, isKey));
  }

  @Override
  public List<LoadedSchema> versions(String topic, boolean isKey) {
    return call(() -> registry.versions(topic, isKey));
  }

  @Override
  public LoadedSchema of(String topic, Envelope envelope) {
    return call(() -> registry.of(topic, envelope));
  }

  @Override
  public LoadedSchema register(String topic, boolean isKey, String type, String text) {
    try {
      return registry.register(topic, isKey, content(type, text));
    } catch (RegistryException failure) {
      throw rejection(failure, topic, isKey);
    }
  }

  @Override
  public void check(String topic, boolean isKey, String type, String text) {
    try {
      registry.check(topic, isKey, content(type, text));
    } catch (RegistryException failure) {
      throw rejection(failure, topic, isKey);
    }
  }

  /** Deletes the subject of a topic's keys or values if it exists. Its schemas keep their IDs. */
  void delete(String topic, boolean isKey) {
    if (latest(topic, isKey).isPresent()) {
      var _ = call(() -> registry.delete(topic + (isKey ? "-key" : "-value"), null, false));
    }
  }

  private static SchemaContent content(String type, String text) {
    return new SchemaContent(type, text, List.of(), null, null);
  }

  private static RuntimeException rejection(
      RegistryException failure, String topic, boolean isKey) {
    return switch (failure.code()) {
      case RegistryException.INCOMPATIBLE ->
          new InvalidPayloadException(
              "%s. If no record needs the earlier schemas, delete them with DELETE /subjects/%s-%s on a node's HTTP port"
                  .formatted(failure.getMessage(), topic, isKey ? "key" : "value"));
      case RegistryException.INVALID_SCHEMA ->
          new InvalidPayloadException(String.valueOf(failure.getMessage()));
      default -> forStatement(failure);
    };
  }

  private static <T> T call(Supplier<T> request) {
    try {
      return request.get();
    } catch (RegistryException failure) {
      throw forStatement(failure);
    }
  }

  private static StatementException forStatement(RegistryException failure) {
    String state = failure.code() == RegistryException.UNAVAILABLE ? "is unavailable" : "reports";
    return new StatementException("The schema registry " + state + ": " + failure.getMessage());
  }

  /** Resolves a comma-separated list of HOST:PORT. */
  public static List<InetSocketAddress> addresses(String bootstrap) {
    return Stream.of(bootstrap.split(","))
        .map(String::strip)
        .map(node -> new InetSocketAddress(Utils.getHost(node), Utils.getPort(node)))
        .toList();
  }
}
