import java.io.IOException;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.processor.api.ContextualProcessor;
import org.apache.kafka.streams.processor.api.Record;

/**
 * Copies a topic to another one, partition by partition, with Kafka Streams and exactly_once_v2.
 * Arguments: client properties file, topic to read, topic to write, name of this copier, and
 * optionally a group protocol other than the classic one.
 */
public class StreamsCopier {

  public static void main(String[] arguments) throws IOException {
    String input = arguments[1];
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(input, Consumed.with(Serdes.ByteArray(), Serdes.String()))
        .process(() -> new PartitionAsKey())
        .to(
            arguments[2],
            Produced.with(Serdes.Integer(), Serdes.String())
                .withStreamPartitioner(
                    (topic, partition, value, count) -> Optional.of(Set.of(partition))));
    Properties settings = Utils.loadProps(arguments[0]);
    settings.put("application.id", "streams-of-" + input);
    settings.put("client.id", arguments[3]);
    settings.put(
        "state.dir", System.getProperty("java.io.tmpdir") + "/" + input + "-" + arguments[3]);
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("commit.interval.ms", "100");
    if (arguments.length > 4) {
      settings.put("group.protocol", arguments[4]);
    } else {
      settings.put("consumer.session.timeout.ms", "6000");
    }
    settings.put("consumer.auto.offset.reset", "earliest");
    settings.put("producer.transaction.timeout.ms", "10000");
    KafkaStreams streams = new KafkaStreams(builder.build(), settings);
    streams.setUncaughtExceptionHandler(failure -> {
      System.out.println("restarting: " + failure);
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
  }

  private static class PartitionAsKey extends ContextualProcessor<byte[], String, Integer, String> {
    @Override
    public void process(Record<byte[], String> record) {
      context().forward(record.withKey(context().recordMetadata().orElseThrow().partition()));
    }
  }
}
