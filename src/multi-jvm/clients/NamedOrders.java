import java.io.IOException;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.kstream.GlobalKTable;
import org.apache.kafka.streams.kstream.KStream;

/**
 * A Kafka Streams application with at-least-once processing: orders joined with a GlobalKTable of
 * names, and counted in a KTable (a RocksDB store with a repartition and a changelog topic).
 * Arguments: client properties file, state directory. Not part of the build's class path: StreamsIT
 * runs it with the class path of a released Kafka Streams.
 */
public final class NamedOrders {

  public static void main(String[] arguments) throws IOException {
    Properties properties = Utils.loadProps(arguments[0]);
    properties.put(StreamsConfig.APPLICATION_ID_CONFIG, "named-orders");
    properties.put(StreamsConfig.STATE_DIR_CONFIG, arguments[1]);
    properties.put(StreamsConfig.NUM_STREAM_THREADS_CONFIG, 2);
    properties.put(StreamsConfig.COMMIT_INTERVAL_MS_CONFIG, 200);
    // Members do not leave on shutdown, so a restart waits for their sessions to expire.
    properties.put("session.timeout.ms", 6_000);
    properties.put("heartbeat.interval.ms", 1_000);
    properties.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    properties.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);

    StreamsBuilder builder = new StreamsBuilder();
    GlobalKTable<String, String> names = builder.globalTable("names");
    KStream<String, String> orders =
        builder.<String, String>stream("orders")
            .join(names, (person, _) -> person, (order, name) -> name + " ordered " + order);
    orders.to("joined");
    orders
        .groupBy((_, order) -> order)
        .count()
        .toStream()
        .mapValues(count -> Long.toString(count))
        .to("counts");

    KafkaStreams streams = new KafkaStreams(builder.build(), properties);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
