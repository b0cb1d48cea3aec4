package io.milena.cli.schemas;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.metadata.config.SubjectStrategy;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.wire.schema.SchemaChoice;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Turns keys and values that name a schema into JSON. All else stays as it is; the registry is
 * asked once for each schema.
 */
public final class Decoding implements UnaryOperator<ConsumerRecord<byte[], byte[]>> {

  /**
   * Binary numbers begin with a zero, too: after so many schemas that there are not, no more are
   * asked for.
   */
  private static final int MISSES_MAX = 20;

  private final RegistryClient registry;
  private final Consumer<String> warnings;
  private final Part keys = new Part(true);
  private final Part values = new Part(false);

  /**
   * @param warnings told of the first key and the first value that cannot be decoded
   */
  public Decoding(Connection connection, String topic, Consumer<String> warnings) {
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
        record.headers(),
        record.leaderEpoch());
  }

  private final class Part {
    private final boolean isKey;
    private final Map<String, Codec> codecs = new HashMap<>();
    private final Set<String> missed = new HashSet<>();
    private boolean hasWarned;

    Part(boolean isKey) {
      this.isKey = isKey;
    }

    byte @Nullable [] decode(byte @Nullable [] bytes, Header[] headers) {
      Envelope envelope =
          bytes == null ? null : Envelope.of(ByteBuffer.wrap(bytes), headers, isKey).orElse(null);
      if (envelope == null || (envelope.guid() == null && envelope.id() <= 0)) {
        return bytes;
      }
      try {
        Codec codec = codecs.computeIfAbsent(envelope.schema(), _ -> fetch(envelope));
        return codec == null ? bytes : Utils.utf8(envelope.open(codec).json());
      } catch (CliException | InvalidPayloadException failure) {
        if (!hasWarned) {
          hasWarned = true;
          warnings.accept(
              "a %s that seems to be of schema %s is printed as it is (%s); --raw tries none"
                  .formatted(isKey ? "key" : "value", envelope.schema(), failure.getMessage()));
        }
        return bytes;
      }
    }

    private @Nullable Codec fetch(Envelope envelope) {
      if (missed.size() == MISSES_MAX || !missed.add(envelope.schema())) {
        return null;
      }
      SchemaChoice choice =
          new SchemaChoice(isKey, null, SubjectStrategy.TOPIC_NAME, null, envelope.id(), -1, null);
      Codec codec = RegistryClient.codec(registry.ask(choice, envelope.guid())).readable();
      missed.remove(envelope.schema());
      return codec;
    }
  }
}
