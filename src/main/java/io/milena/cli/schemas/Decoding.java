package io.milena.cli.schemas;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.common.notation.CsvRecord;
import io.milena.common.notation.DataFormat;
import io.milena.schema.RegistryException;
import io.milena.schema.client.DataDecoder;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.client.RegistryClient;
import io.milena.schema.client.SchemaCache;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts keys and values to text with the selected deserializers. Data that cannot be decoded is
 * left unchanged. Each schema is fetched from the registry once. This class is thread-safe.
 */
public final class Decoding implements UnaryOperator<ConsumerRecord<byte[], byte[]>> {

  /**
   * The number of failed schema lookups after which lookups stop. Binary numbers often begin with a
   * zero byte, which makes them look like Confluent's wire format.
   */
  private static final int MISSES_MAX = 20;

  private final RegistryClient registry;
  private final String topic;
  private final Consumer<String> warnings;
  private final Part keys;
  private final Part values;
  private volatile boolean hasFoundSchema;

  /**
   * Creates a decoding that detects the formats automatically.
   *
   * @param warnings notified of the first key and the first value that cannot be decoded
   */
  public Decoding(Connection connection, String topic, Consumer<String> warnings) {
    this(connection, topic, DataFormat.AUTO, DataFormat.AUTO, warnings);
  }

  /** Creates a decoding with the given deserializers. */
  public Decoding(
      Connection connection,
      String topic,
      DataFormat keyFormat,
      DataFormat valueFormat,
      Consumer<String> warnings) {
    this.keys = new Part(true, keyFormat);
    this.values = new Part(false, valueFormat);
    this.registry = connection.registry();
    this.topic = topic;
    this.warnings = warnings;
  }

  /** Returns whether any record so far has had a schema, which makes decoding expensive. */
  public boolean hasFoundSchema() {
    return hasFoundSchema;
  }

  @Override
  public ConsumerRecord<byte[], byte[]> apply(ConsumerRecord<byte[], byte[]> record) {
    Header[] headers = record.headers().toArray();
    return new ConsumerRecord<>(
        record.topic(),
        record.partition(),
        record.offset(),
        record.timestamp(),
        record.timestampType(),
        record.serializedKeySize(),
        record.serializedValueSize(),
        keys.decode(record.key(), headers),
        values.decode(record.value(), headers),
        values.format == DataFormat.AUTO && headers.length > 0
            ? new RecordHeaders(Arrays.stream(headers).map(Decoding::withNumberAsText).toList())
            : record.headers(),
        record.leaderEpoch());
  }

  private static Header withNumberAsText(Header header) {
    ByteBuffer bytes = ByteBuffer.wrap(header.value() == null ? new byte[0] : header.value());
    DataFormat number = DataFormat.guess(bytes);
    return number == null
        ? header
        : new RecordHeader(header.key(), Utils.utf8(number.deserialize(bytes)));
  }

  /** Returns a record for an export to CSV. */
  public CsvRecord csv(ConsumerRecord<byte[], byte[]> record) {
    Header[] headers = record.headers().toArray();
    return new CsvRecord(
        new TopicPartition(record.topic(), record.partition()),
        record.offset(),
        record.timestamp(),
        keys.cell(record.key(), headers),
        values.cell(record.value(), headers),
        List.of(headers),
        null);
  }

  private record Found(int id, @Nullable UUID guid, Optional<DataDecoder.Schema> schema) {}

  private final class Part {
    private final boolean isKey;
    private final DataDecoder decoder = new DataDecoder(this::find);
    private final SchemaCache schemas = new SchemaCache();
    private final Set<String> missed = new HashSet<>();
    private final DataFormat format;
    private final Set<String> warned = new HashSet<>();
    private volatile @Nullable Found latest;

    Part(boolean isKey, DataFormat format) {
      this.isKey = isKey;
      this.format = format;
    }

    byte @Nullable [] decode(byte @Nullable [] bytes, Header[] headers) {
      String text = decodeAndWarn(bytes, headers).text();
      return text == null ? bytes : Utils.utf8(text);
    }

    CsvRecord.Cell cell(byte @Nullable [] bytes, Header[] headers) {
      DataDecoder.Decoded decoded = decodeAndWarn(bytes, headers);
      String text = decoded.text();
      return text == null
          ? CsvRecord.Cell.of(Utils.wrapNullable(bytes))
          : new CsvRecord.Cell(text, String.valueOf(decoded.format()), Utils.wrapNullable(bytes));
    }

    private DataDecoder.Decoded decodeAndWarn(byte @Nullable [] bytes, Header[] headers) {
      DataDecoder.Decoded decoded =
          decoder.decode(Utils.wrapNullable(bytes), headers, isKey, format);
      if (decoded.text() == null && decoded.schemaError() != null) {
        warnOnce(
            "undecoded",
            "is printed undecoded, although it appears to use %s; --raw disables decoding"
                .formatted(decoded.schemaError()));
      } else if (decoded.error() != null) {
        warnOnce("undecoded", "is printed undecoded: " + decoded.error());
      } else if (format == DataFormat.AUTO && decoded.format() == DataFormat.CONNECT) {
        warnOnce(
            "unwrapped", "is printed without its Connect schema; --raw prints the stored JSON");
      } else if (format == DataFormat.AUTO && decoded.text() != null && decoded.schema() == null) {
        warnOnce(
            "guessed",
            "looks like a binary %s and is printed as a number; --%s-deserializer selects a format"
                .formatted(decoded.format(), isKey ? "key" : "value"));
      }
      return decoded;
    }

    private synchronized void warnOnce(String kind, String message) {
      if (warned.add(kind)) {
        warnings.accept((isKey ? "a key " : "a value ") + message);
      }
    }

    /** Most records have the schema of the one before, which the threads share without a lock. */
    private Optional<DataDecoder.Schema> find(Envelope envelope) {
      Found known = latest;
      if (known == null
          || known.id() != envelope.id()
          || !Objects.equals(known.guid(), envelope.guid())) {
        known = new Found(envelope.id(), envelope.guid(), lookUp(envelope));
        latest = known;
      }
      return known.schema();
    }

    private synchronized Optional<DataDecoder.Schema> lookUp(Envelope envelope) {
      return envelope.isPlausible() && !missed.contains(envelope.schema())
          ? Optional.of(DataDecoder.Schema.of(schemas.get(envelope, this::fetch)))
          : Optional.empty();
    }

    private LoadedSchema fetch(Envelope envelope) {
      if (missed.size() == MISSES_MAX) {
        throw new InvalidPayloadException(MISSES_MAX + " other schemas were not found");
      }
      try {
        LoadedSchema found = registry.of(topic, envelope).with(Codec::readable);
        hasFoundSchema = true;
        return found;
      } catch (InvalidPayloadException | RegistryException | CliException failure) {
        missed.add(envelope.schema());
        throw new InvalidPayloadException(String.valueOf(failure.getMessage()));
      }
    }
  }
}
