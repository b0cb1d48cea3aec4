package io.milena.connect.converters;

import static io.milena.connect.converters.ConverterSettings.AUTO_REGISTER;
import static io.milena.connect.converters.ConverterSettings.USE_ID;
import static io.milena.connect.converters.ConverterSettings.USE_LATEST;
import static java.util.Objects.requireNonNull;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.client.SchemaCache;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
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

  private record Writer(
      int id, Codec codec, Function<Object, byte[]> encoding, long createdNanos) {}

  private final LRUCache<List<?>, Writer> writers = new LRUCache<>(CACHED_MAX);
  private final SchemaCache schemas = new SchemaCache();
  private final LRUCache<List<?>, Mapping> readers = new LRUCache<>(CACHED_MAX);
  private final String type;
  private @Nullable ConverterSettings settings;
  private @Nullable HttpRegistryClient registry;
  private @Nullable PlainValues values;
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

  /** Returns the name, or the name prefix, of the structs that represent this format's unions. */
  abstract String unionName();

  /** Derives the text of this format's schema from a Connect schema. */
  abstract String schemaText(Schema schema);

  /** Returns the codec of the type in {@code target} that represents {@code schema}. */
  Codec codecFor(LoadedSchema target, @Nullable Schema schema) {
    return target.codec();
  }

  /** Returns the name that the record name strategies use, or an empty string. */
  String recordName(LoadedSchema schema) {
    return schema.codec().name();
  }

  /**
   * Returns a function that encodes {@link PlainValues plain values}.
   *
   * @param isDerived whether {@code target} was derived from the values' own schema
   * @param isStrict whether a field that {@code target} lacks is an error, or is dropped
   */
  abstract Function<Object, byte[]> encoding(
      LoadedSchema target, Codec codec, boolean isDerived, boolean isStrict);

  /**
   * Returns the mapping from payloads, as byte arrays, to Connect values.
   *
   * @param codec the codec of the type in {@code writer} that the payloads have
   * @param reader the schema to present the data with; usually the same as {@code writer}
   * @param version the version to give the Connect schema unless the schema has its own
   */
  abstract Mapping decoding(
      LoadedSchema writer, Codec codec, LoadedSchema reader, @Nullable Integer version);

  @Override
  public void configure(Map<String, ?> given, boolean isKey) {
    this.isKey = isKey;
    settings = new ConverterSettings(config(), given);
    registry = new HttpRegistryClient(settings, type);
    values = new PlainValues(settings, unionName());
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
      var _ = guarded(() -> write(writer(topic, schemaOf(schema, value), true), schema, value));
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
      return write(writer, schema, value);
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

  private byte @Nullable [] write(Writer writer, @Nullable Schema schema, Object value) {
    Object plain = requireNonNull(values).of(schema, value);
    return plain == null
        ? null
        : Envelope.wrap(writer.id, writer.codec, writer.encoding.apply(plain));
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
              .latestForWriting(settings().subject(topic, isKey, Names.qualified(name, type))),
          schema,
          ConverterSettings.LATEST_STRICT);
    }
    if (schema == null) {
      throw new DataException(
          "The record has no schema: register one, and set auto.register.schemas = false and"
              + " use.latest.version = true; or use JsonConverter");
    }
    String text = schemaText(schema);
    LoadedSchema derived = registry().parse(text);
    String subject = settings().subject(topic, isKey, recordName(derived));
    int id = -1;
    if (!isRegistering) {
      id = registry().lookUp(subject, text);
    } else if (isDryRun) {
      registry().checkCompatibility(subject, text);
    } else {
      id = registry().register(subject, text);
    }
    return new Writer(
        id, derived.codec(), encoding(derived, derived.codec(), true, true), System.nanoTime());
  }

  private Writer chosen(LoadedSchema target, @Nullable Schema schema, String strictSetting) {
    Codec codec = codecFor(target, schema);
    return new Writer(
        target.id(),
        codec,
        encoding(target, codec, false, settings().is(strictSetting)),
        System.nanoTime());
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
    return requireNonNull(guarded(() -> read(topic, envelope)));
  }

  private SchemaAndValue read(String topic, Envelope envelope) {
    LoadedSchema writer = schemas.get(envelope, registry()::of);
    Envelope.Payload payload = envelope.open(writer.codec());
    List<?> key = List.of(topic, envelope.schema(), payload.codec().name());
    Mapping mapping = readers.get(key);
    if (mapping == null) {
      mapping = reader(topic, writer, payload.codec());
      readers.put(key, mapping);
    }
    return new SchemaAndValue(mapping.schema(), mapping.read(Utils.toArray(payload.bytes())));
  }

  /**
   * The latest version is fetched when a writer's schema is first seen, so it is never older than
   * that schema.
   */
  private Mapping reader(String topic, LoadedSchema writer, Codec codec) {
    String name = codec.name().isEmpty() ? topic : codec.name();
    String subject = settings().subject(topic, isKey, name);
    LoadedSchema reader = settings().is(USE_LATEST) ? registry().latest(subject) : writer;
    return decoding(writer, codec, reader, registry().versionOf(reader.id(), subject));
  }

  /** Reports every failure that the record can cause as a {@link DataException}. */
  private static <T> @Nullable T guarded(Supplier<@Nullable T> conversion) {
    try {
      return conversion.get();
    } catch (DataException failure) {
      throw failure;
    } catch (InvalidPayloadException failure) {
      throw new DataException("The record does not match its schema: " + failure.getMessage());
    } catch (RuntimeException failure) {
      throw new DataException("The record cannot be converted", failure);
    } catch (StackOverflowError _) {
      throw new DataException("The record or its schema is nested too deeply");
    }
  }
}
