package io.milena.schema.store;

import io.milena.metadata.config.SubjectStrategy;
import io.milena.network.handler.Caller;
import io.milena.schema.Registration;
import io.milena.schema.Registry;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaVersion;
import io.milena.schema.Subjects;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * Selects the schema for serializing keys or values: an inline schema, which is registered; a
 * schema ID; or a version of the subject.
 *
 * @param subject the subject, or null to derive it from the strategy
 * @param id the schema ID, or -1 for none
 * @param version the subject version, or -1 for the latest
 * @param message the message type in a Protobuf file, or null for the first one
 */
public record SchemaChoice(
    boolean isKey,
    @Nullable String subject,
    SubjectStrategy strategy,
    @Nullable SchemaContent content,
    int id,
    int version,
    @Nullable String message)
    implements Comparable<SchemaChoice> {

  /** Selects a version of a subject, or registers the content under it if there is any. */
  public static SchemaChoice ofSubject(
      String subject, @Nullable SchemaContent content, int version) {
    return new SchemaChoice(false, subject, SubjectStrategy.TOPIC_NAME, content, -1, version, null);
  }

  /** Returns a choice of the same subject that registers nothing. */
  public SchemaChoice withoutContent() {
    return new SchemaChoice(isKey, subject, strategy, null, id, version, message);
  }

  /**
   * Resolves the choice to a schema version, subject to the caller's permissions.
   *
   * @return a stage that fails with a {@link RegistryException} if there is no such version
   */
  public CompletionStage<SchemaVersion> resolve(SchemaStore store, Caller caller, String topic) {
    SchemaContent sent = content;
    if (sent == null) {
      return store.work(
          caller,
          registry ->
              id < 0 ? byVersion(registry, caller, topic) : byId(store, registry, caller, topic));
    }
    return store
        .work(
            caller,
            registry -> {
              new SubjectPermissions(caller, registry).requireReferred(Subjects.ALL, sent);
              return registry.resolveAlias(
                  subject(topic, () -> codec(store, registry, sent).name()));
            })
        .thenCompose(named ->
            store.register(caller, named, new Registration.Submission(sent, -1, -1, false)));
  }

  /** Returns the version that a schema would become, or fails as its registration would. */
  CompletionStage<SchemaVersion> check(
      SchemaStore store, Caller caller, String topic, SchemaContent candidate) {
    return store.work(
        caller,
        registry -> {
          new SubjectPermissions(caller, registry).requireReferred(Subjects.ALL, candidate);
          String named =
              registry.resolveAlias(subject(topic, () -> codec(store, registry, candidate).name()));
          Registration.Submission sent = new Registration.Submission(candidate, -1, -1, false);
          return store.registration(registry, caller, named, sent).result();
        });
  }

  private SchemaVersion byVersion(Registry registry, Caller caller, String topic) {
    String named =
        registry.resolveAlias(
            subject(
                topic,
                () -> {
                  throw new RegistryException(
                      RegistryException.INVALID_SUBJECT,
                      "with "
                          + strategy
                          + " the subject depends on the schema: specify the schema or its ID");
                }));
    new SubjectPermissions(caller, registry).require(AclOperation.DESCRIBE, named, null);
    return registry.version(named, Integer.toString(version), false);
  }

  /**
   * Resolves a schema ID. Unless a subject was specified, any subject is accepted; enforcing one is
   * left to the topic's validation.
   */
  private SchemaVersion byId(SchemaStore store, Registry registry, Caller caller, String topic) {
    String context = subject == null ? Subjects.DEFAULT_CONTEXT : Subjects.context(subject);
    Registry.RegisteredSchema known =
        new SubjectPermissions(caller, registry).visible(registry.schema(context, id), id);
    String named = subject(topic, () -> codec(store, registry, known.content()).name());
    Stream<String> others =
        subject == null
            ? known.usages().stream().map(Registry.SubjectVersion::subject)
            : Stream.empty();
    return Stream.concat(Stream.of(named), others)
        .filter(each -> new SubjectPermissions(caller, registry).isVisible(each))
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

  /** Only choices with equal hash codes are compared, so the order need not be fast. */
  @Override
  public int compareTo(SchemaChoice other) {
    return equals(other) ? 0 : toString().compareTo(other.toString());
  }
}
