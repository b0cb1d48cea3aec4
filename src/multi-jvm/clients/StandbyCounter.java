import java.io.IOException;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyQueryMetadata;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.Materialized;

/**
 * A Kafka Streams application that counts words exactly once, with a repartition topic and a store.
 * It prints which instances can serve a query. Arguments: client properties file, state directory,
 * instance name, group protocol. Not part of the build's class path: StreamsIT runs it with the
 * class path of a released Kafka Streams.
 */
public final class StandbyCounter {

  public static void main(String[] arguments) throws IOException, InterruptedException {
    String name = arguments[2];
    Properties properties = Utils.loadProps(arguments[0]);
    properties.put(StreamsConfig.APPLICATION_ID_CONFIG, "counter");
    properties.put(StreamsConfig.STATE_DIR_CONFIG, arguments[1]);
    properties.put(StreamsConfig.CLIENT_ID_CONFIG, name);
    properties.put(StreamsConfig.APPLICATION_SERVER_CONFIG, name + ":7070");
    properties.put(StreamsConfig.GROUP_PROTOCOL_CONFIG, arguments[3]);
    properties.put(StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2);
    properties.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, 2);
    properties.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    properties.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);

    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("lines-test")
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((_, word) -> word)
        .count(Materialized.as("counts"))
        .toStream()
        .mapValues(count -> Long.toString(count))
        .to("counts-test");

    KafkaStreams streams = new KafkaStreams(builder.build(), properties);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
    for (String printed = ""; streams.state().isRunningOrRebalancing(); Thread.sleep(100)) {
      KeyQueryMetadata key;
      try {
        key = streams.queryMetadataForKey("counts", "all", new StringSerializer());
      } catch (ArithmeticException _) {
        // Streams counts only the assigned partitions, of which a rebalance may leave none.
        continue;
      }
      if (key != null && !key.equals(KeyQueryMetadata.NOT_AVAILABLE)) {
        String line = "%s sees %d standby hosts".formatted(name, key.standbyHosts().size());
        if (!line.equals(printed)) {
          System.out.println(printed = line);
        }
      }
    }
  }
}
