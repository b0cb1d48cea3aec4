package io.milena.schema.client;

import io.milena.metadata.config.SubjectStrategy;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.RegistryResponse;
import io.milena.schema.store.SchemaApi;
import io.milena.schema.store.SchemaApi.SchemaRequest;
import io.milena.schema.store.SchemaApi.SchemaResponse;
import io.milena.schema.store.SchemaChoice;
import io.milena.schema.store.SubjectsApi;
import io.milena.schema.store.SubjectsApi.Operation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accesses the cluster's schema registry through a Kafka listener, so that it needs no other
 * address or credentials. Subjects are named after topics unless a {@link SchemaChoice} specifies
 * otherwise. This class is thread-safe.
 *
 * <p>Every method throws a {@link RegistryException} if the registry rejects the request, with the
 * code {@link RegistryException#UNAVAILABLE} if no node can serve it. It throws an {@link
 * InvalidPayloadException} if the schema cannot be used.
 */
public final class RegistryClient {

  private static final int VERSIONS_MAX = 100;
  private static final int NOT_FOUND = 404;
  private static final int SERVER_ERROR = 500;

  private final Failover<InetSocketAddress> nodes;
  private final Supplier<PrivateClient> client;
  private final int timeoutMs;

  /**
   * Creates a client, which connects for each request.
   *
   * @param nodes the addresses of Kafka listeners, which are resolved again for each request
   * @param client supplies the current credentials
   * @param timeoutMs the timeout for each node
   */
  public RegistryClient(
      List<InetSocketAddress> nodes, Supplier<PrivateClient> client, int timeoutMs) {
    this.nodes = new Failover<>(nodes);
    this.client = client;
    this.timeoutMs = timeoutMs;
  }

  /** Looks up a schema, or registers the one that the choice contains. */
  public LoadedSchema resolve(String topic, SchemaChoice choice) {
    return parse(send(topic, choice, null));
  }

  /** Like {@link #resolve}, but registers nothing. The ID of a new schema is only provisional. */
  public LoadedSchema preview(String topic, SchemaChoice choice) {
    return parse(send(new SchemaRequest(topic, choice.withoutContent(), null, choice.content())));
  }

  /** Like {@link #resolve}, but does not parse the schema. */
  public SchemaResponse locate(String topic, SchemaChoice choice) {
    return send(topic, choice, null);
  }

  /** Returns the latest schema of a topic's keys or values. */
  public Optional<LoadedSchema> latest(String topic, boolean isKey) {
    return find(topic, choice(isKey, null, -1, -1), null).map(RegistryClient::parse);
  }

  /** Returns the latest schema of a topic's keys or values, followed by its recent versions. */
  public List<LoadedSchema> versions(String topic, boolean isKey) {
    SchemaResponse latest = find(topic, choice(isKey, null, -1, -1), null).orElse(null);
    if (latest == null) {
      return List.of();
    }
    List<LoadedSchema> versions = new ArrayList<>(List.of(parse(latest)));
    for (int version = Math.max(1, latest.version() - VERSIONS_MAX + 1);
        version < latest.version();
        version++) {
      find(topic, choice(isKey, null, -1, version), null)
          .ifPresent(found -> versions.add(parse(found)));
    }
    return Collections.unmodifiableList(versions);
  }

  /**
   * Returns the schema that a key or value refers to.
   *
   * @throws InvalidPayloadException if the registry has no such schema that the user may see
   */
  public LoadedSchema of(String topic, Envelope envelope) {
    Optional<SchemaResponse> found =
        envelope.isPlausible()
            ? find(topic, choice(false, null, envelope.id(), -1), envelope.guid())
            : Optional.empty();
    return parse(
        found.orElseThrow(() ->
            new InvalidPayloadException("the schema registry has no schema " + envelope.schema())));
  }

  /** Registers a schema for a topic's keys or values. */
  public LoadedSchema register(String topic, boolean isKey, SchemaContent schema) {
    return resolve(topic, choice(isKey, schema, -1, -1));
  }

  /** Fails as {@link #register} would, but registers nothing. */
  public void check(String topic, boolean isKey, SchemaContent schema) {
    send(new SchemaRequest(topic, choice(isKey, null, -1, -1), null, schema));
  }

  /** Returns the subjects that the user may see, in alphabetical order. */
  public List<SubjectsApi.Summary> subjects() {
    List<SubjectsApi.Summary> all = new ArrayList<>();
    List<SubjectsApi.Summary> page;
    do {
      page = manage(Operation.LIST, all.isEmpty() ? "" : all.getLast().subject(), null).subjects();
    } while (all.addAll(page));
    return all;
  }

  /**
   * Returns the compatibility level of a subject, or the default for an empty name, after setting
   * it unless the level is null.
   */
  public String compatibility(String subject, @Nullable String level) {
    return manage(Operation.COMPATIBILITY, subject, level).compatibility();
  }

  /** Deletes a version, or all if it is null, and returns their numbers. */
  public List<Integer> delete(String subject, @Nullable Integer version, boolean isPermanent) {
    return manage(
            isPermanent ? Operation.DELETE_PERMANENTLY : Operation.DELETE,
            subject,
            version == null ? null : version.toString())
        .deleted();
  }

  /** Returns or fails as the registration under a subject would, but registers nothing. */
  public SchemaResponse checkUnder(String subject, SchemaContent schema) {
    return send(new SchemaRequest("", SchemaChoice.ofSubject(subject, null, -1), null, schema));
  }

  private SubjectsApi.Response manage(
      Operation operation, String subject, @Nullable String argument) {
    return send(SubjectsApi.RPC, new SubjectsApi.Request(operation, subject, argument));
  }

  private static SchemaChoice choice(
      boolean isKey, @Nullable SchemaContent content, int id, int version) {
    return new SchemaChoice(isKey, null, SubjectStrategy.TOPIC_NAME, content, id, version, null);
  }

  private static LoadedSchema parse(SchemaResponse found) {
    return LoadedSchema.parse(found.id(), found.type(), found.text(), found.referred());
  }

  private Optional<SchemaResponse> find(String topic, SchemaChoice choice, @Nullable UUID guid) {
    try {
      return Optional.of(send(topic, choice, guid));
    } catch (RegistryException rejected) {
      if (rejected.status() == NOT_FOUND) {
        return Optional.empty();
      }
      throw rejected;
    }
  }

  private SchemaResponse send(String topic, SchemaChoice choice, @Nullable UUID guid) {
    return send(new SchemaRequest(topic, choice, guid, null));
  }

  private SchemaResponse send(SchemaRequest request) {
    return send(SchemaApi.RPC, request);
  }

  private <Q, R extends RegistryResponse> R send(Rpc<Q, R> rpc, Q request) {
    try {
      return nodes.send(node -> sendTo(node, rpc, request));
    } catch (IOException failures) {
      throw new RegistryException(
          RegistryException.UNAVAILABLE,
          "no Milena node served the schema registry request: " + failures.getMessage());
    }
  }

  private <Q, R extends RegistryResponse> R sendTo(InetSocketAddress node, Rpc<Q, R> rpc, Q request)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(node.getHostString(), node.getPort());
    R response = rpc.call(client.get(), address, request, timeoutMs);
    String message = response.errorMessage();
    if (message == null) {
      return response;
    }
    RegistryException rejected = new RegistryException(response.errorCode(), message);
    if (rejected.status() >= SERVER_ERROR) {
      // This node is busy or cannot reach the registry's log, but another one may succeed.
      throw new IOException(address + " reports: " + message, rejected);
    }
    throw rejected;
  }
}
