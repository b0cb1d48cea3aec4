import java.util.Locale;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

static final Pattern WORD = Pattern.compile("\\w+");

/** Counts the words in the topic lines-RUN exactly once, and writes the counts to counts-RUN. */
void main(String[] arguments) {
  String run = arguments[0];
  var settings = new Properties();
  settings.put(
      "bootstrap.servers", System.getenv().getOrDefault("MILENA_BOOTSTRAP", "127.0.0.1:9092"));
  settings.put("application.id", "word-count-" + run);
  settings.put("processing.guarantee", "exactly_once_v2");
  settings.put("group.instance.id", "the-only-one"); // Lets a restarted process resume at once.
  settings.put("session.timeout.ms", Integer.getInteger("session.timeout.ms", 45_000));
  settings.put("default.key.serde", Serdes.StringSerde.class);
  settings.put("default.value.serde", Serdes.StringSerde.class);

  var topology = new StreamsBuilder();
  topology.<String, String>stream("lines-" + run)
      .flatMapValues(
          line ->
              WORD.matcher(line.toLowerCase(Locale.ROOT)).results().map(MatchResult::group).toList())
      .groupBy((_, word) -> word)
      .count()
      .toStream()
      .mapValues(count -> Long.toString(count))
      .to("counts-" + run);

  var streams = new KafkaStreams(topology.build(), settings);
  Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
  streams.start();
}
