package io.milena.cli.schemas;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.common.notation.CsvRecord;
import io.milena.common.notation.DataFormat;
import io.milena.common.notation.InputException;
import io.milena.metadata.config.SubjectStrategy;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.store.SchemaChoice;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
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
 * left unchanged. Each schema is fetched from the registry once.
 */
public final class Decoding implements UnaryOperator<ConsumerRecord<byte[], byte[]>> {

  /**
   * The number of failed schema lookups after which lookups stop. Binary numbers often begin with a
   * zero byte, which makes them look like Confluent's wire format.
   */
  private static final int MISSES_MAX = 20;

  private final RegistryClient registry;
  private final Consumer<String> warnings;
  private final Part keys;
  private final Part values;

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
    this.registry = new RegistryClient(connection, topic);
    this.warnings = warnings;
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
        values.format == DataFormat.AUTO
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

  /** Returns a record as a row of CSV. */
  public String csvRow(ConsumerRecord<byte[], byte[]> record) {
    Header[] headers = record.headers().toArray();
    return CsvRecord.row(
        new TopicPartition(record.topic(), record.partition()),
        record.offset(),
        record.timestamp(),
        keys.cell(record.key(), headers),
        values.cell(record.value(), headers),
        headers);
  }

  private record Decoded(String text, DataFormat format) {}

  private final class Part {
    private final boolean isKey;
    private final Map<String, Codec> codecs = new HashMap<>();
    private final Set<String> missed = new HashSet<>();
    private final DataFormat format;
    private final Set<String> warned = new HashSet<>();

    Part(boolean isKey, DataFormat format) {
      this.isKey = isKey;
      this.format = format;
    }

    byte @Nullable [] decode(byte @Nullable [] bytes, Header[] headers) {
      Decoded decoded = text(bytes, headers);
      return decoded == null ? bytes : Utils.utf8(decoded.text());
    }

    CsvRecord.Cell cell(byte @Nullable [] bytes, Header[] headers) {
      Decoded decoded = text(bytes, headers);
      return decoded == null
          ? CsvRecord.Cell.of(Utils.wrapNullable(bytes), null)
          : new CsvRecord.Cell(decoded.text(), decoded.format().toString());
    }

    private @Nullable Decoded text(byte @Nullable [] bytes, Header[] headers) {
      if (bytes == null || format == DataFormat.STRING) {
        return null;
      }
      ByteBuffer data = ByteBuffer.wrap(bytes);
      DataFormat plain = format == DataFormat.AUTO ? DataFormat.guess(data) : format;
      Envelope envelope =
          format.usesSchemas() ? Envelope.of(data, headers, isKey).orElse(null) : null;
      if (envelope != null && (envelope.guid() != null || envelope.id() > 0)) {
        try {
          Codec codec = codecs.computeIfAbsent(envelope.schema(), _ -> fetch(envelope));
          if (codec != null) {
            return new Decoded(envelope.open(codec).json(), DataFormat.SCHEMA);
          }
        } catch (CliException | InvalidPayloadException failure) {
          if (plain == null || plain == DataFormat.SCHEMA) {
            warnOnce(
                "undecoded",
                "that appears to use schema %s is printed undecoded (%s); --raw disables decoding"
                    .formatted(envelope.schema(), failure.getMessage()));
          }
        }
      }
      if (plain == null) {
        return null;
      }
      if (format == DataFormat.AUTO) {
        warnOnce(
            "guessed",
            "looks like a binary %s and is printed as a number; --%s-deserializer selects a format"
                .formatted(plain, isKey ? "key" : "value"));
      }
      try {
        return new Decoded(plain.deserialize(data), plain);
      } catch (InputException mismatch) {
        warnOnce("undecoded", "is printed undecoded: " + mismatch.getMessage());
        return null;
      }
    }

    private void warnOnce(String kind, String message) {
      if (warned.add(kind)) {
        warnings.accept((isKey ? "a key " : "a value ") + message);
      }
    }

    private @Nullable Codec fetch(Envelope envelope) {
      if (missed.size() == MISSES_MAX || !missed.add(envelope.schema())) {
        return null;
      }
      SchemaChoice choice =
          new SchemaChoice(isKey, null, SubjectStrategy.TOPIC_NAME, null, envelope.id(), -1, null);
      Codec codec = RegistryClient.codec(registry.request(choice, envelope.guid())).readable();
      missed.remove(envelope.schema());
      return codec;
    }
  }
}
