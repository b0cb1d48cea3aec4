package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** The console with 10,000 topics and as many groups. */
@Timeout(400)
@Tag("whole-list") // Needs -Pconsole: the setup takes a minute.
@Isolated
class CrowdedConsoleIT {

  private static final int MANY = 10_000;
  private static final int AT_ONCE = 250;

  @Test
  void listsAreSortedFilteredAndPagedByTheNode(@TempDir Path directory) throws Exception {
    try (TestNode node =
            TestNode.start(
                directory.resolve("data"),
                Map.of(
                    "milena.http", "127.0.0.1:0", "milena.http-port.console-read-only", "true"));
        Visitor visitor = new Visitor(directory, node.http());
        Admin admin = node.admin();
        KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int from = 0; from < MANY; from += AT_ONCE) {
        List<String> numbers =
            IntStream.range(from, from + AT_ONCE).mapToObj("%04d"::formatted).toList();
        admin
            .createTopics(
                numbers.stream().map(each -> new NewTopic("topic-" + each, 1, (short) 1)).toList())
            .all()
            .get();
        KafkaFuture.allOf(
                numbers.stream()
                    .map(each ->
                        admin
                            .alterConsumerGroupOffsets(
                                "group-" + each,
                                Map.of(
                                    new TopicPartition("topic-" + each, 0),
                                    new OffsetAndMetadata(0)))
                            .all())
                    .toArray(KafkaFuture[]::new))
            .get();
      }
      visitor.open("/", "10,000 groups");
      visitor.open("/topics?offset=9950", "9,951–10,000 of 10,000", "topic-9999");
      assertThat(visitor.text()).contains("read-only").doesNotContain("New topic");
      visitor.press("Records");
      visitor.sees("1–50 of 10,000");
      producer.send(new ProducerRecord<>("topic-7777", "one")).get();
      visitor.sees("Out topic-7777 1 1 1 ");
      visitor.type("Filter topics", "C-123");
      visitor.sees("10 topics", "topic-1239");
      visitor.open(
          "/groups?sort=-lag", "10,000 groups", "Time lag Topics group-7777 classic Empty 0 1 ");
      visitor.press("Next");
      visitor.sees("51–100 of 10,000", "group-0049");
      visitor.inspect("crowded");
      visitor.open("/diagnostics", "with causes and remedies");
      visitor.inspect("crowded-diagnostics");
      visitor.open("/cluster", "10,004 of 10,004");
      visitor.inspect("crowded-cluster");
      visitor.open("/topics/topic-7777/records", "one");
      visitor.open("/groups/group-7777", "topic-7777");
    }
  }
}
