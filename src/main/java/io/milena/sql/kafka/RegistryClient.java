package io.milena.sql.kafka;

import io.milena.metadata.config.SubjectStrategy;
import io.milena.network.peer.PrivateClient;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaApi;
import io.milena.schema.store.SchemaChoice;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ParsedSchema;
import io.milena.sql.format.SchemaLookup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Accesses the schema registry through the Kafka listener, so that it needs no other address or
 * credentials. This class is thread-safe.
 */
public final class RegistryClient implements SchemaLookup {

  private static final int TIMEOUT_MS = 30_000;
  private static final int VERSIONS_MAX = 100;
  private static final int NOT_FOUND = 404;

  private final String bootstrap;
  private final Supplier<PrivateClient> client;

  /**
   * Creates a client.
   *
   * @param bootstrap a comma-separated list of HOST:PORT
   * @param client supplies the current credentials
   */
  public RegistryClient(String bootstrap, Supplier<PrivateClient> client) {
    this.bootstrap = bootstrap;
    this.client = client;
  }

  @Override
  public Optional<Entry> latest(String topic, boolean isKey) {
    SchemaApi.SchemaResponse response = request(topic, choice(isKey, null, -1), null);
    return isNotFound(response) ? Optional.empty() : Optional.of(entry(response));
  }

  @Override
  public List<Entry> versions(String topic, boolean isKey) {
    SchemaApi.SchemaResponse latest = request(topic, choice(isKey, null, -1), null);
    if (isNotFound(latest)) {
      return List.of();
    }
    List<Entry> versions = new ArrayList<>(List.of(entry(latest)));
    for (int version = Math.max(1, latest.version() - VERSIONS_MAX + 1);
        version < latest.version();
        version++) {
      SchemaApi.SchemaResponse response =
          request(
              topic,
              new SchemaChoice(isKey, null, SubjectStrategy.TOPIC_NAME, null, -1, version, null),
              null);
      if (!isNotFound(response)) {
        versions.add(entry(response));
      }
    }
    return versions;
  }

  @Override
  public Entry of(String topic, Envelope envelope) {
    if (envelope.guid() != null || envelope.id() > 0) {
      SchemaApi.SchemaResponse response =
          request(topic, choice(false, null, envelope.id()), envelope.guid());
      if (!isNotFound(response)) {
        return entry(response);
      }
    }
    throw new InvalidPayloadException("the schema registry has no schema " + envelope.schema());
  }

  @Override
  public Entry register(String topic, boolean isKey, String type, String text) {
    SchemaApi.SchemaResponse response =
        request(
            topic, choice(isKey, new SchemaContent(type, text, List.of(), null, null), -1), null);
    requireAccepted(response, topic, isKey);
    return entry(response);
  }

  @Override
  public void check(String topic, boolean isKey, String type, String text) {
    SchemaContent candidate = new SchemaContent(type, text, List.of(), null, null);
    SchemaApi.SchemaResponse response =
        request(new SchemaApi.SchemaRequest(topic, choice(isKey, null, -1), null, candidate));
    // A node of release 0.1.0 ignores the candidate, and returns the latest schema instead.
    if (!isNotFound(response)) {
      requireAccepted(response, topic, isKey);
    }
  }

  private static void requireAccepted(
      SchemaApi.SchemaResponse response, String topic, boolean isKey) {
    if (response.errorCode() == RegistryException.INCOMPATIBLE) {
      throw new InvalidPayloadException(
          "%s. If no record needs the earlier schemas, as after DROP ... DELETE TOPIC, delete them with DELETE /subjects/%s-%s on a node's HTTP port"
              .formatted(response.errorMessage(), topic, isKey ? "key" : "value"));
    }
    if (response.errorCode() == RegistryException.INVALID_SCHEMA) {
      throw new InvalidPayloadException(String.valueOf(response.errorMessage()));
    }
    requireSuccess(response);
  }

  private static void requireSuccess(SchemaApi.SchemaResponse response) {
    if (response.errorMessage() != null) {
      throw new StatementException("The schema registry reports: " + response.errorMessage());
    }
  }

  private static SchemaChoice choice(boolean isKey, @Nullable SchemaContent content, int id) {
    return new SchemaChoice(isKey, null, SubjectStrategy.TOPIC_NAME, content, id, -1, null);
  }

  private static boolean isNotFound(SchemaApi.SchemaResponse response) {
    return response.errorCode() / 100 == NOT_FOUND;
  }

  private static Entry entry(SchemaApi.SchemaResponse response) {
    requireSuccess(response);
    try {
      return Entry.of(
          response.id(),
          ParsedSchema.of(response.type(), response.text(), response.referred(), false));
    } catch (InvalidSchemaException invalid) {
      throw new InvalidPayloadException("the schema cannot be used: " + invalid.getMessage());
    }
  }

  private SchemaApi.SchemaResponse request(String topic, SchemaChoice choice, @Nullable UUID guid) {
    return request(new SchemaApi.SchemaRequest(topic, choice, guid, null));
  }

  private SchemaApi.SchemaResponse request(SchemaApi.SchemaRequest request) {
    List<String> reasons = new ArrayList<>();
    for (InetSocketAddress node : addresses(bootstrap)) {
      try {
        return SchemaApi.call(client.get(), node, request, TIMEOUT_MS);
      } catch (IOException failure) {
        reasons.add(String.valueOf(failure.getMessage()));
      }
    }
    throw new StatementException(
        "The schema registry is unavailable: " + String.join("; ", reasons));
  }

  /** Resolves a comma-separated list of HOST:PORT. */
  public static List<InetSocketAddress> addresses(String bootstrap) {
    return Stream.of(bootstrap.split(","))
        .map(String::strip)
        .map(node -> new InetSocketAddress(Utils.getHost(node), Utils.getPort(node)))
        .toList();
  }
}
