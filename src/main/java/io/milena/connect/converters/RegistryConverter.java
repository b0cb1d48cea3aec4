package io.milena.connect.converters;

import static io.milena.connect.converters.ConverterSettings.AUTO_REGISTER;
import static io.milena.connect.converters.ConverterSettings.USE_ID;
import static io.milena.connect.converters.ConverterSettings.USE_LATEST;
import static java.util.Objects.requireNonNull;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.client.SchemaCache;
import io.milena.schema.data.Conversion;
import io.milena.schema.mapping.Convention;
import io.milena.schema.mapping.Identifiers;
import io.milena.schema.mapping.SchemaText;
import io.milena.schema.mapping.ValueCodec;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.cache.LRUCache;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Values;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;

/**
 * A converter for the schema registry wire format, which {@link Envelope} describes.
 *
 * <p>Conversions throw {@link DataException} if the record or its schema is the problem, and {@link
 * RegistryUnavailableError} if the registry is. An instance is used by one thread at a time.
 *
 * <p>The converters declare no plugin version, so that Connect prefers any installed plugin with
 * the same class name.
 */
public abstract class RegistryConverter implements Converter {

  /** The capacity of each cache. An evicted entry is fetched from the registry again. */
  private static final int CACHED_MAX = 1_000;

  private record Writer(Function<Object, byte @Nullable []> encoding, long createdNanos) {}

  private final LRUCache<List<?>, Writer> writers = new LRUCache<>(CACHED_MAX);
  private final SchemaCache schemas = new SchemaCache();
  private final LRUCache<List<?>, Function<byte[], SchemaAndValue>> readers =
      new LRUCache<>(CACHED_MAX);
  private final String type;
  private @Nullable ConverterSettings settings;
  private @Nullable HttpRegistryClient registry;

  private boolean isKey;

  RegistryConverter(String type) {
    this.type = type;
  }

  /** Returns the simple class name of the converter for a registry schema type. */
  static String nameFor(String type) {
    return switch (type) {
      case "PROTOBUF" -> "ProtobufConverter";
      case "JSON" -> "JsonSchemaConverter";
      default -> "AvroConverter";
    };
  }

  /** Returns the conventions that the settings select. */
  abstract Set<Convention> conventions();

  /** Returns the codec of the type in {@code target} that represents {@code schema}. */
  Codec codecFor(LoadedSchema target, @Nullable Schema schema) {
    return target.codec();
  }

  /** Returns the name that the record name strategies use, or an empty string. */
  String recordName(LoadedSchema schema) {
    return schema.codec().name();
  }

  /**
   * Returns the conversion to the type of the schema that is written with.
   *
   * @param isStrict whether a field that the schema lacks is an error, or is dropped
   */
  Conversion conversion(boolean isStrict) {
    return new Conversion(!isStrict, false);
  }

  /**
   * Returns whether payloads are checked against constraints that their type does not express.
   *
   * @param isStrictChoice whether they are written strictly with a schema that the settings name
   */
  boolean validates(boolean isStrictChoice) {
    return false;
  }

  /** Derives the text of this format's schema from a Connect schema. */
  final String schemaText(Schema schema, @Nullable LoadedSchema previous) {
    return SchemaText.of(
        type,
        new FromConnect(schema, settings().dialect(type)).type(),
        conventions(),
        previous == null ? null : previous.schema());
  }

  /**
   * Returns a function from Connect values to records.
   *
   * @param strictSetting the setting that applies if the settings name {@code target}, or null if
   *     it was derived from {@code schema}
   */
  final Function<Object, byte @Nullable []> encoding(
      LoadedSchema target, @Nullable Schema schema, @Nullable String strictSetting) {
    Codec codec = strictSetting == null ? target.codec() : codecFor(target, schema);
    Set<Convention> conventions = new HashSet<>(conventions());
    // A wrapper in the target takes either a plain value or a struct, whichever the source has.
    conventions.remove(Convention.WRAPPER_STRUCTS);
    ValueCodec values = ValueCodec.of(target.schema(), codec, conventions);
    FromConnect source = new FromConnect(schema, settings().dialect(type));
    boolean isStrict = strictSetting == null || settings().is(strictSetting);
    Conversion conversion = conversion(isStrict);
    boolean validates = validates(strictSetting != null && isStrict);
    return given -> {
      Object value = source.value(given);
      if (value == null) {
        return null;
      }
      byte[] payload = values.encode(conversion.apply(value, source.type(), values.type()));
      if (validates) {
        codec.validate(payload);
      }
      return Envelope.wrap(target.id(), codec, payload);
    };
  }

  /**
   * Returns a function from payloads to Connect values.
   *
   * @param codec the codec of the type in {@code writer} that the payloads have
   * @param reader the schema to present the data with; usually the same as {@code writer}
   * @param version the version to give the Connect schema unless the schema has its own
   */
  final Function<byte[], SchemaAndValue> decoding(
      LoadedSchema writer, Codec codec, LoadedSchema reader, @Nullable Integer version) {
    ValueCodec values = ValueCodec.of(reader.schema(), codec, conventions());
    boolean isResolved = reader.id() != writer.id();
    Dialect dialect = settings().dialect(type);
    // The fields that the latest message no longer has are unknown to it.
    boolean ignoresUndeclared =
        settings().is(ConverterSettings.IGNORE_UNDECLARED) || (isResolved && dialect.isProtobuf());
    ToConnect target = new ToConnect(values.type(), version, dialect, ignoresUndeclared);
    if (isResolved && type.equals("AVRO")) {
      ValueCodec written = ValueCodec.of(writer.schema(), codec, conventions());
      return payload ->
          target.convert(
              conversion(false).apply(written.decode(payload), written.type(), values.type()));
    }
    boolean validates = validates(false);
    return payload -> {
      if (validates) {
        reader.codec().validate(payload);
      }
      return target.convert(values.decode(payload));
    };
  }

  @Override
  public void configure(Map<String, ?> given, boolean isKey) {
    this.isKey = isKey;
    settings = new ConverterSettings(config(), given);
    registry = new HttpRegistryClient(settings, type);
  }

  final ConverterSettings settings() {
    return requireNonNull(settings, "the converter is not configured");
  }

  private HttpRegistryClient registry() {
    return requireNonNull(registry, "the converter is not configured");
  }

  /** Checks that the registry is reachable and accepts the converter's credentials. */
  public final void checkRegistry() {
    registry().ping();
  }

  /** Checks that {@link #fromConnectData} would succeed, without registering a schema. */
  public final void checkWrite(String topic, @Nullable Schema schema, @Nullable Object value) {
    if (value != null) {
      var _ = guarded(() -> writer(topic, schemaOf(schema, value), true).encoding.apply(value));
    }
  }

  @Override
  public final byte @Nullable [] fromConnectData(
      String topic, @Nullable Schema schema, @Nullable Object value) {
    if (value == null) {
      return null;
    }
    return guarded(() -> {
      Schema known = schemaOf(schema, value);
      List<?> key = Arrays.asList(topic, known);
      Writer writer = writers.get(key);
      if (writer == null || isExpired(writer)) {
        writer = writer(topic, known, false);
        writers.put(key, writer);
      }
      return writer.encoding.apply(value);
    });
  }

  /** Infers a schema for a schemaless primitive, such as a string key. */
  private static @Nullable Schema schemaOf(@Nullable Schema schema, Object value) {
    return schema != null || value instanceof Map || value instanceof List
        ? schema
        : Values.inferSchema(value);
  }

  private boolean isExpired(Writer writer) {
    int seconds = settings().getInt(ConverterSettings.LATEST_TTL);
    return seconds >= 0
        && System.nanoTime() - writer.createdNanos >= TimeUnit.SECONDS.toNanos(seconds);
  }

  private Writer writer(String topic, @Nullable Schema schema, boolean isDryRun) {
    boolean isRegistering = settings().is(AUTO_REGISTER);
    if (!isRegistering && settings().getInt(USE_ID) >= 0) {
      return chosen(
          registry().forWriting(settings().getInt(USE_ID)), schema, ConverterSettings.ID_STRICT);
    }
    if (!isRegistering && settings().is(USE_LATEST)) {
      String name = schema == null || schema.name() == null ? "" : schema.name();
      return chosen(
          registry()
              .latestForWriting(
                  settings()
                      .subject(
                          topic, isKey, type.equals("JSON") ? name : Identifiers.qualified(name))),
          schema,
          ConverterSettings.LATEST_STRICT);
    }
    if (schema == null) {
      throw new DataException(
          "The record has no schema: register one, and set auto.register.schemas = false and"
              + " use.latest.version = true; or use JsonConverter");
    }
    return new Writer(encoding(derived(topic, schema, isDryRun), schema, null), System.nanoTime());
  }

  /** Derives the schema, and registers it or finds its ID. */
  private LoadedSchema derived(String topic, Schema schema, boolean isDryRun) {
    String fresh = schemaText(schema, null);
    String subject = settings().subject(topic, isKey, recordName(registry().parse(-1, fresh)));
    // Only Protobuf identifies fields by something that a Connect schema lacks.
    String text =
        type.equals("PROTOBUF") ? schemaText(schema, registry().latestIfPresent(subject)) : fresh;
    if (!settings().is(AUTO_REGISTER)) {
      String known = text.equals(fresh) || registry().has(subject, text) ? text : fresh;
      return registry().parse(registry().lookUp(subject, known), known);
    } else if (isDryRun) {
      registry().checkCompatibility(subject, text);
    }
    return registry().parse(isDryRun ? -1 : registry().register(subject, text), text);
  }

  private Writer chosen(LoadedSchema target, @Nullable Schema schema, String strictSetting) {
    return new Writer(encoding(target, schema, strictSetting), System.nanoTime());
  }

  @Override
  public final SchemaAndValue toConnectData(String topic, byte @Nullable [] bytes) {
    return toConnectData(topic, null, bytes);
  }

  @Override
  public final SchemaAndValue toConnectData(
      String topic, @Nullable Headers headers, byte @Nullable [] bytes) {
    if (bytes == null) {
      return SchemaAndValue.NULL;
    }
    Envelope envelope =
        Envelope.of(
                ByteBuffer.wrap(bytes), headers == null ? new Header[0] : headers.toArray(), isKey)
            .orElseThrow(() ->
                new DataException(
                    "Unknown magic byte: the %s was not written with a schema registry"
                        .formatted(isKey ? "key" : "value")));
    return guarded(() -> read(topic, envelope));
  }

  private SchemaAndValue read(String topic, Envelope envelope) {
    LoadedSchema writer = schemas.get(envelope, registry()::of);
    Envelope.Payload payload = envelope.open(writer.codec());
    List<?> key = List.of(topic, envelope.schema(), payload.codec().name());
    Function<byte[], SchemaAndValue> reader = readers.get(key);
    if (reader == null) {
      reader = reader(topic, writer, payload.codec());
      readers.put(key, reader);
    }
    return reader.apply(Utils.toArray(payload.bytes()));
  }

  /**
   * The latest version is fetched when a writer's schema is first seen, so it is never older than
   * that schema.
   */
  private Function<byte[], SchemaAndValue> reader(String topic, LoadedSchema writer, Codec codec) {
    String name = codec.name().isEmpty() ? topic : codec.name();
    String subject = settings().subject(topic, isKey, name);
    LoadedSchema reader = settings().is(USE_LATEST) ? registry().latest(subject) : writer;
    return decoding(writer, codec, reader, registry().versionOf(reader.id(), subject));
  }

  /** Reports every failure that the record can cause as a {@link DataException}. */
  static <T extends @Nullable Object> T guarded(Supplier<T> conversion) {
    try {
      return conversion.get();
    } catch (DataException failure) {
      throw failure;
    } catch (InvalidPayloadException failure) {
      throw new DataException(
          "The record cannot be converted: " + failure.getMessage() + Remedies.of(failure));
    } catch (RuntimeException failure) {
      throw new DataException("The record cannot be converted", failure);
    } catch (StackOverflowError _) {
      throw new DataException("The record or its schema is nested too deeply");
    }
  }
}
