package io.milena.cli.schemas;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.StrictJson;
import io.milena.metadata.config.SubjectStrategy;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.client.RegistryClient;
import io.milena.schema.data.DataType;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaChoice;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options with which {@code produce} serializes JSON input as Confluent's serializers would.
 */
public final class SchemaOptions {

  @Option(
      names = "--schema",
      paramLabel = "SCHEMA",
      description =
          "Serialize JSON values with this schema: a file (.avsc, .proto, .json) to register, a"
              + " schema id, or 'latest' for the subject's latest version.")
  private @Nullable String valueSchema;

  @Option(names = "--key-schema", paramLabel = "SCHEMA", description = "Like --schema, for keys.")
  private @Nullable String keySchema;

  @Option(
      names = "--value-serializer",
      paramLabel = "FORMAT",
      description =
          "Convert values without a schema: string, hex, base64, short, int, long, float, double"
              + " or uuid. Default: string.")
  private @Nullable DataFormat valueFormat;

  @Option(
      names = "--key-serializer",
      paramLabel = "FORMAT",
      description = "Like --value-serializer, for keys.")
  private @Nullable DataFormat keyFormat;

  @Option(
      names = "--reference",
      paramLabel = "NAME",
      description =
          "A file that --schema references. Its path, relative to the schema file, is also its"
              + " subject. Repeatable; list each file after its dependencies.")
  private List<String> references = List.of();

  @Option(
      names = "--message",
      paramLabel = "NAME",
      description = "The message type of the values in a Protobuf --schema. Default: the first.")
  private @Nullable String message;

  @Option(
      names = "--subject-strategy",
      paramLabel = "NAME",
      description =
          "The subject name strategy for --schema: ${COMPLETION-CANDIDATES}. Default: the topic"
              + " name, as in orders-value.")
  private SubjectStrategy strategy = SubjectStrategy.TOPIC_NAME;

  /**
   * Converts a key or a value.
   *
   * @param bytes the conversion, or null if the bytes are sent as they are
   * @param registration registers the schema of a file, whose ID is only provisional until then
   * @param type returns the type of the schema, or null without one
   */
  private record Part(
      @Nullable UnaryOperator<byte[]> bytes,
      Runnable registration,
      Supplier<@Nullable DataType> type) {
    private byte @Nullable [] apply(byte @Nullable [] given) {
      return given == null || bytes == null ? given : bytes.apply(given);
    }
  }

  /** Serializes records, and throws a {@link CliException} if one does not match its schema. */
  public static final class Encoder {
    private final Part keys;
    private final Part values;
    private volatile boolean isRegistered;

    private Encoder(Part keys, Part values) {
      this.keys = keys;
      this.values = values;
    }

    public boolean encodesKeys() {
      return keys.bytes() != null;
    }

    public boolean encodesValues() {
      return values.bytes() != null;
    }

    /** Maps the schema of the keys, or returns null if there is none. */
    public @Nullable DataType keyType() {
      return keys.type().get();
    }

    /** Maps the schema of the values, or returns null if there is none. */
    public @Nullable DataType valueType() {
      return values.type().get();
    }

    public ProducerRecord<byte[], byte[]> apply(ProducerRecord<byte[], byte[]> record) {
      if (!encodesKeys() && !encodesValues()) {
        return record;
      }
      // A schema that fits no record stays out of its subject, where it could block its correction.
      if (!isRegistered) {
        var _ = encoded(record);
        keys.registration().run();
        values.registration().run();
        isRegistered = true;
      }
      return encoded(record);
    }

    private ProducerRecord<byte[], byte[]> encoded(ProducerRecord<byte[], byte[]> record) {
      return new ProducerRecord<>(
          record.topic(),
          record.partition(),
          record.timestamp(),
          keys.apply(record.key()),
          values.apply(record.value()),
          record.headers());
    }
  }

  public boolean hasValueSchema() {
    return valueSchema != null;
  }

  public boolean hasKeySchema() {
    return keySchema != null;
  }

  /** Returns a warning if the topic has a schema that the values will not be encoded with. */
  public Optional<String> unusedSchema(Connection connection, String topic) {
    if (valueSchema != null || valueFormat != null) {
      return Optional.empty();
    }
    return valueSchemaId(connection.registry(), topic).stream()
        .mapToObj(id ->
            ("the subject %s-value has a schema (ID %d), but values are sent as plain text."
                    + " Its consumers may fail on them. --schema latest encodes values, and"
                    + " --value-serializer string turns this warning off")
                .formatted(topic, id))
        .findFirst();
  }

  /** Fetches the schemas. A file is checked now, and registered with its first valid record. */
  public Encoder encoder(Connection connection, String topic) {
    if (valueSchema == null && (message != null || !references.isEmpty())) {
      throw CliException.usage("--message and --reference require --schema");
    }
    RegistryClient registry = connection.registry();
    return new Encoder(
        part(registry, topic, keySchema, true), part(registry, topic, valueSchema, false));
  }

  private Part part(RegistryClient registry, String topic, @Nullable String schema, boolean isKey) {
    DataFormat format = isKey ? keyFormat : valueFormat;
    if (format != null && (schema != null || format.usesSchemas())) {
      throw CliException.usage(
          "use either a schema (--schema, --key-schema) or a serializer other than auto, connect"
              + " and schema");
    }
    if (schema == null) {
      return new Part(
          format == null || format == DataFormat.STRING
              ? null
              : text -> format.serialize(Utils.utf8(text)),
          () -> {},
          () -> null);
    }
    int id = schema.matches("\\d{1,9}") ? Integer.parseInt(schema) : -1;
    SchemaContent content =
        id >= 0 || schema.equals("latest")
            ? null
            : SchemaFile.read(
                Path.of(schema),
                isKey ? List.of() : registerReferences(registry, topic, Path.of(schema)));
    String chosen = isKey ? null : message;
    SchemaChoice choice =
        new SchemaChoice(
            isKey, null, isKey ? SubjectStrategy.TOPIC_NAME : strategy, content, id, -1, chosen);
    try {
      LoadedSchema found =
          request(content == null ? null : schema, () -> registry.preview(topic, choice));
      Codec whole = found.codec().readable();
      Codec codec = chosen == null ? whole : whole.message(chosen);
      AtomicInteger currentId = new AtomicInteger(found.id());
      String mismatch =
          "the %s does not match schema %s"
              .formatted(isKey ? "key" : "value", content == null ? found.id() : schema);
      return new Part(
          json -> encode(currentId.get(), codec, json, isKey ? "the key" : "the value", mismatch),
          content == null
              ? () -> {}
              : () -> currentId.set(request(schema, () -> registry.locate(topic, choice)).id()),
          () -> ValueCodec.of(found.schema(), codec, Set.of()).type());
    } catch (InvalidPayloadException wrong) {
      throw CliException.usage(schema + ": " + wrong.getMessage());
    }
  }

  /** Returns the latest schema ID of the subject {@code TOPIC-value}, if the user can see one. */
  private static OptionalInt valueSchemaId(RegistryClient registry, String topic) {
    SchemaChoice latest =
        new SchemaChoice(false, null, SubjectStrategy.TOPIC_NAME, null, -1, -1, null);
    try {
      return OptionalInt.of(registry.locate(topic, latest).id());
    } catch (RegistryException | CliException _) {
      return OptionalInt.empty();
    }
  }

  private static <T> T request(@Nullable String file, Supplier<T> request) {
    try {
      return request.get();
    } catch (RegistryException failure) {
      throw new CliException(
          failure.code() == RegistryException.UNAVAILABLE ? ExitCode.UNREACHABLE : ExitCode.FAILURE,
          (file == null ? "" : file + ": ")
              + failure.getMessage()
              + (failure.code() == RegistryException.INCOMPATIBLE
                  ? "\n"
                      + "Change the schema, or use another topic. If no record has the earlier"
                      + " versions, you can also remove them with 'bin/milena schemas delete"
                      + " SUBJECT'"
                  : ""));
    }
  }

  private static byte[] encode(int id, Codec codec, byte[] json, String part, String mismatch) {
    try {
      return Envelope.write(id, codec, ByteBuffer.wrap(json));
    } catch (InvalidPayloadException wrong) {
      StrictJson.require(json, part, 1); // Its error has no jargon of the parser.
      throw CliException.usage(mismatch + ": " + wrong.getMessage());
    }
  }

  private List<SchemaReference> registerReferences(
      RegistryClient registry, String topic, Path schema) {
    List<SchemaReference> registered = new ArrayList<>();
    for (String name : references) {
      SchemaChoice choice =
          new SchemaChoice(
              false,
              name,
              strategy,
              SchemaFile.read(schema.resolveSibling(name), registered),
              -1,
              -1,
              null);
      registered.add(
          new SchemaReference(
              name, name, request(name, () -> registry.locate(topic, choice)).version()));
    }
    return registered;
  }
}
