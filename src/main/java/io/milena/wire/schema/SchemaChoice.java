package io.milena.wire.schema;

import io.milena.metadata.config.SubjectStrategy;
import io.milena.schema.Registration;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaVersion;
import io.milena.schema.Subjects;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.wire.handler.Caller;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * By which schema somebody wants keys or values to be written: one that is sent along, and
 * registered; one by its id; or a version of the subject.
 *
 * @param subject null to go by the strategy
 * @param id -1 for none
 * @param version -1 for the latest
 * @param message of a Protobuf file; null for its first
 */
public record SchemaChoice(
    boolean isKey,
    @Nullable String subject,
    SubjectStrategy strategy,
    @Nullable SchemaContent content,
    int id,
    int version,
    @Nullable String message) {

  /**
   * The version that is meant, by the caller's rights.
   *
   * @return fails with a {@link RegistryException} where there is none
   */
  public CompletionStage<SchemaVersion> resolve(SchemaStore store, Caller caller, String topic) {
    SchemaContent sent = content;
    if (sent == null) {
      return store.work(registry ->
          id < 0 ? byVersion(registry, caller, topic) : byId(store, registry, caller, topic));
    }
    return store
        .work(registry -> {
          new SubjectRights(caller, registry).requireReferred(Subjects.ALL, sent);
          return registry.meant(subject(topic, () -> codec(store, registry, sent).name()));
        })
        .thenCompose(
            named -> store.register(caller, named, new Registration.Sent(sent, -1, -1, false)));
  }

  private SchemaVersion byVersion(Registry registry, Caller caller, String topic) {
    String named =
        registry.meant(
            subject(
                topic,
                () -> {
                  throw new RegistryException(
                      RegistryException.INVALID_SUBJECT,
                      "with "
                          + strategy
                          + " the subject depends on the schema: send that, or its id");
                }));
    new SubjectRights(caller, registry).require(AclOperation.DESCRIBE, named, null);
    return registry.version(named, Integer.toString(version), false);
  }

  /** Unless the subject is named, any will do: to insist on it is for the topic. */
  private SchemaVersion byId(SchemaStore store, Registry registry, Caller caller, String topic) {
    String context = subject == null ? Subjects.DEFAULT_CONTEXT : Subjects.context(subject);
    Registry.Known known =
        new SubjectRights(caller, registry).visible(registry.schema(context, id), id);
    String named = subject(topic, () -> codec(store, registry, known.content()).name());
    Stream<String> others =
        subject == null ? known.places().stream().map(Registry.Place::subject) : Stream.empty();
    return Stream.concat(Stream.of(named), others)
        .filter(each -> new SubjectRights(caller, registry).isVisible(each))
        .flatMap(each -> registry.versionOf(each, known).stream())
        .findFirst()
        .orElseThrow(() ->
            new RegistryException(
                RegistryException.SCHEMA_NOT_FOUND,
                "Schema %d not found under subject %s".formatted(id, named)));
  }

  private Codec codec(SchemaStore store, Registry registry, SchemaContent schema) {
    try {
      Codec codec = store.codecs().of(registry, schema);
      return message == null ? codec : codec.message(message);
    } catch (InvalidPayloadException wrong) {
      throw new RegistryException(RegistryException.INVALID_SCHEMA, wrong.getMessage());
    }
  }

  private String subject(String topic, Supplier<String> recordName) {
    return Subjects.normal(subject == null ? strategy.subject(topic, isKey, recordName) : subject);
  }
}
