package io.milena.schema;

import io.milena.metadata.config.SchemaValidation;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.storage.batch.RecordInspection;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Applies a topic's schema validation to the records of one batch. Soft-deleted versions are
 * accepted, because consumers can still look them up.
 */
public final class SchemaRule implements RecordInspection.Rule {

  private final Registry registry;
  private final Codecs codecs;
  private final String topic;
  private final List<Part> parts;
  private boolean hasMissedSchemas;

  public SchemaRule(
      Registry registry, Codecs codecs, String topic, List<SchemaValidation> requested) {
    this.registry = registry;
    this.codecs = codecs;
    this.topic = topic;
    this.parts = requested.stream().map(Part::new).toList();
  }

  /** Returns whether a record was rejected that a newer state of the registry might accept. */
  public boolean hasMissedSchemas() {
    return hasMissedSchemas;
  }

  @Override
  public boolean needs(String header) {
    return header.equals(Envelope.header(true)) || header.equals(Envelope.header(false));
  }

  @Override
  public @Nullable String fault(
      @Nullable ByteBuffer key, @Nullable ByteBuffer value, Header[] headers) {
    for (Part each : parts) {
      ByteBuffer bytes = each.validation.isKey() ? key : value;
      String fault = bytes == null ? null : each.fault(bytes, headers);
      if (fault != null) {
        return (each.validation.isKey() ? "the key " : "the value ") + fault;
      }
    }
    return null;
  }

  /**
   * Validates either the keys or the values. It caches the last schema, because most records have
   * the same schema as the previous one.
   */
  private final class Part {
    private final SchemaValidation validation;
    private @Nullable Envelope last;
    private Registry.@Nullable RegisteredSchema schema;
    private @Nullable Codec codec;

    /** A subject under which the cached schema is known to be registered. */
    private @Nullable String subject;

    Part(SchemaValidation validation) {
      this.validation = validation;
    }

    @Nullable String fault(ByteBuffer bytes, Header[] headers) {
      Envelope envelope = Envelope.of(bytes, headers, validation.isKey()).orElse(null);
      if (envelope == null) {
        return "has no schema ID: write it with a serializer that uses the schema registry";
      }
      if (last == null
          || last.id() != envelope.id()
          || !Objects.equals(last.guid(), envelope.guid())) {
        last = envelope;
        schema = registry.schema(envelope).orElse(null);
        codec = null;
        subject = null;
      }
      try {
        return schema == null ? missed(envelope, "") : fault(envelope, schema);
      } catch (InvalidPayloadException wrong) {
        return "does not match schema " + envelope.schema() + ": " + wrong.getMessage();
      }
    }

    private @Nullable String fault(Envelope envelope, Registry.RegisteredSchema known) {
      String wanted =
          validation
              .strategy()
              .subject(topic, validation.isKey(), () -> open(envelope, known).codec().name());
      if (!wanted.equals(subject) && registry.versionOf(wanted, known).isEmpty()) {
        return missed(envelope, " under the subject " + wanted);
      }
      subject = wanted;
      if (validation.hasPayloadChecked()) {
        open(envelope, known).validate();
      }
      return null;
    }

    private Envelope.Payload open(Envelope envelope, Registry.RegisteredSchema known) {
      if (codec == null) {
        codec = codecs.of(registry, known.content());
      }
      return envelope.open(codec);
    }

    private String missed(Envelope envelope, String location) {
      hasMissedSchemas = true;
      return "refers to schema " + envelope.schema() + ", which is not registered" + location;
    }
  }
}
