package io.milena.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListCommandTest {

  private static final int GROUPS = 510;
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  /** The lag by committed offset. Offset 2 is a transaction marker, which alone is no lag. */
  private static final List<Integer> LAGS = List.of(3, 2, 0, 0);

  @Test
  void eachGroupOfSeveralBatchesHasItsOwnLag(@TempDir Path data) throws Exception {
    try (TestNode node = TestNode.start(data);
        Admin admin = node.admin();
        var producer = node.producer(Map.of("transactional.id", "writer"))) {
      TestNode.createTopics(admin, List.of(node), List.of(new NewTopic("t", 1, (short) 1)));
      producer.initTransactions();
      producer.beginTransaction();
      List.of("a", "b")
          .forEach(value -> {
            var _ = producer.send(new ProducerRecord<>("t", value));
          });
      producer.commitTransaction();
      Await.until(() -> endOffset(admin) == 3, "the marker is written");
      for (KafkaFuture<Void> committed :
          IntStream.range(0, GROUPS).mapToObj(group -> commit(admin, group)).toList()) {
        committed.get();
      }

      JsonNode groups =
          new ObjectMapper()
              .readTree(Commands.run(0, "groups", "list", "-O", "json", "-b", node.bootstrap()));

      assertThat(groups.valueStream())
          .hasSize(GROUPS)
          .allSatisfy(group ->
              assertThat(group.path("lag").asInt(-1))
                  .as(group.toString())
                  .isEqualTo(LAGS.get(group.path("group").asInt() % LAGS.size())));
    }
  }

  private static KafkaFuture<Void> commit(Admin admin, int group) {
    var offset = new OffsetAndMetadata(group % LAGS.size());
    return admin
        .alterConsumerGroupOffsets(Integer.toString(group), Map.of(PARTITION, offset))
        .all();
  }

  private static long endOffset(Admin admin) throws Exception {
    var offsets = admin.listOffsets(Map.of(PARTITION, OffsetSpec.latest()));
    return offsets.partitionResult(PARTITION).get().offset();
  }
}
