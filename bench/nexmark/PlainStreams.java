import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Map;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.kstream.StreamJoined;

/**
 * Runs Nexmark's q17 and q20 with Kafka Streams, exactly once and otherwise on its defaults. The arguments are a directory, the number of
 * threads and the bootstrap servers. Each line of the input is a query and its result topic, or {@code stop}. The response to each is a line.
 */
public final class PlainStreams {

  private static final ObjectMapper JSON = new ObjectMapper()
      .setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
      .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  public record Price(long auction, long price, long dateTime) {}

  public record Bid(long auction, long bidder, long price, String channel, String url, long dateTime) {}

  public record Auction(long id, String itemName, String description, long seller, long expires, long category) {}

  public record AuctionDay(long auction, String dt) {}

  public record Statistics(long totalBids, long rank1Bids, long rank2Bids, long rank3Bids, long minPrice, long maxPrice, double avgPrice, long sumPrice) {
    static final Statistics NONE = new Statistics(0, 0, 0, 0, Long.MAX_VALUE, 0, 0, 0);

    Statistics plus(long price) {
      int rank = price < 10_000 ? 1 : price < 1_000_000 ? 2 : 3;
      return new Statistics(totalBids + 1, rank1Bids + (rank == 1 ? 1 : 0), rank2Bids + (rank == 2 ? 1 : 0), rank3Bids + (rank == 3 ? 1 : 0),
          Math.min(minPrice, price), Math.max(maxPrice, price), (double) (sumPrice + price) / (totalBids + 1), sumPrice + price);
    }
  }

  public record ExpandedBid(long auction, long bidder, long price, String channel, String url, long dateTime, String itemName,
      String description, long seller, long expires) {
    static ExpandedBid of(Bid b, Auction a) {
      return new ExpandedBid(b.auction, b.bidder, b.price, b.channel, b.url, b.dateTime, a.itemName, a.description, a.seller, a.expires);
    }
  }

  private PlainStreams() {}

  public static void main(String[] arguments) throws IOException {
    PrintStream answers = System.out;
    System.setOut(System.err); // for the log
    KafkaStreams streams = null;
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; answers.println("{}")) {
      String[] words = line.split(" ");
      StreamsBuilder builder = new StreamsBuilder();
      switch (words[0]) {
        case "q17" -> statistics(builder, words[1]);
        case "q20" -> expandedBids(builder, words[1]);
        default -> {
          if (streams != null) {
            streams.close();
          }
          continue;
        }
      }
      streams = new KafkaStreams(builder.build(), Utils.mkProperties(Map.of("state.dir", arguments[0], "num.stream.threads", arguments[1],
          "bootstrap.servers", arguments[2], "application.id", words[1], "processing.guarantee", "exactly_once_v2")));
      streams.start();
    }
  }

  private static void statistics(StreamsBuilder builder, String result) {
    read(builder, "bid", Price.class)
        .selectKey((_, bid) -> new AuctionDay(bid.auction, LocalDate.ofInstant(Instant.ofEpochMilli(bid.dateTime), ZoneOffset.UTC).toString()))
        .mapValues(Price::price)
        .groupByKey(Grouped.with(json(AuctionDay.class), Serdes.Long()))
        .aggregate(() -> Statistics.NONE, (_, price, sum) -> sum.plus(price), Materialized.with(json(AuctionDay.class), json(Statistics.class)))
        .toStream()
        .to(result);
  }

  private static void expandedBids(StreamsBuilder builder, String result) {
    var auctions = read(builder, "auction", Auction.class).filter((_, auction) -> auction.category == 10).selectKey((_, auction) -> auction.id);
    read(builder, "bid", Bid.class)
        .selectKey((_, bid) -> bid.auction)
        .join(auctions, ExpandedBid::of, JoinWindows.ofTimeDifferenceWithNoGrace(Duration.ofDays(1)),
            StreamJoined.with(json(Long.class), json(Bid.class), json(Auction.class)))
        .selectKey((_, _) -> (Void) null)
        .to(result, Produced.with(Serdes.Void(), json(ExpandedBid.class)));
  }

  private static <T> KStream<byte[], T> read(StreamsBuilder builder, String topic, Class<T> type) {
    return builder.stream(topic, Consumed.with(Serdes.ByteArray(), json(type)));
  }

  private static <T> Serde<T> json(Class<T> type) {
    return Serdes.serdeFrom(
        (_, value) -> {
          try {
            return JSON.writeValueAsBytes(value);
          } catch (JsonProcessingException failure) {
            throw new UncheckedIOException(failure);
          }
        },
        (_, bytes) -> {
          try {
            return bytes == null ? null : JSON.readValue(bytes, type);
          } catch (IOException malformed) {
            throw new UncheckedIOException(malformed);
          }
        });
  }
}
