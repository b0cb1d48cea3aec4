package io.milena.schema;

import io.milena.log.batch.RecordInspection;
import io.milena.metadata.config.SchemaValidation;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * What a topic asks of the records of one batch. Versions that are deleted, but not for good,
 * count: consumers still find them.
 */
public final class SchemaRule implements RecordInspection.Rule {

  private final Registry registry;
  private final Codecs codecs;
  private final String topic;
  private final List<Part> parts;
  private boolean hasMissedSchemas;

  public SchemaRule(Registry registry, Codecs codecs, String topic, List<SchemaValidation> asked) {
    this.registry = registry;
    this.codecs = codecs;
    this.topic = topic;
    this.parts = asked.stream().map(Part::new).toList();
  }

  /** Whether a record was refused that a newer state of the registry might let pass. */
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
      ByteBuffer bytes = each.asked.isKey() ? key : value;
      String fault = bytes == null ? null : each.fault(bytes, headers);
      if (fault != null) {
        return (each.asked.isKey() ? "the key " : "the value ") + fault;
      }
    }
    return null;
  }

  /** The keys, or the values. Most have the schema of the one before. */
  private final class Part {
    private final SchemaValidation asked;
    private @Nullable Envelope last;
    private Registry.@Nullable Known schema;
    private @Nullable Codec codec;

    /** That is known to have the schema. */
    private @Nullable String subject;

    Part(SchemaValidation asked) {
      this.asked = asked;
    }

    @Nullable String fault(ByteBuffer bytes, Header[] headers) {
      Envelope envelope = Envelope.of(bytes, headers, asked.isKey()).orElse(null);
      if (envelope == null) {
        return "names no schema: write it with a serializer that uses the schema registry";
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
        return "does not go with schema " + envelope.schema() + ": " + wrong.getMessage();
      }
    }

    private @Nullable String fault(Envelope envelope, Registry.Known known) {
      String wanted =
          asked
              .strategy()
              .subject(topic, asked.isKey(), () -> open(envelope, known).codec().name());
      if (!wanted.equals(subject) && registry.versionOf(wanted, known).isEmpty()) {
        return missed(envelope, " under the subject " + wanted);
      }
      subject = wanted;
      if (asked.hasPayloadChecked()) {
        open(envelope, known).validate();
      }
      return null;
    }

    private Envelope.Payload open(Envelope envelope, Registry.Known known) {
      if (codec == null) {
        codec = codecs.of(registry, known.content());
      }
      return envelope.open(codec);
    }

    private String missed(Envelope envelope, String where) {
      hasMissedSchemas = true;
      return "names schema " + envelope.schema() + ", which is not registered" + where;
    }
  }
}
