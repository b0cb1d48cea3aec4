package io.milena.sql.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class TopicLimitsTest {

  private static final long NOW_MS = 1000;
  private static final byte[] KEY = {1};

  private static String violation(
      Map<String, String> config, byte[] key, int valueSize, Long timestamp) {
    return TopicLimits.of(config)
        .violation(new ProducerRecord<>("t", null, timestamp, key, new byte[valueSize]), NOW_MS)
        .orElse("");
  }

  @Test
  void onlyCompactedTopicNeedsKey() {
    Map<String, String> compacted = Map.of("cleanup.policy", "compact,delete");

    assertThat(violation(compacted, null, 1, null)).contains("the key is NULL");
    assertThat(violation(compacted, new byte[0], 1, null)).isEmpty();
    assertThat(violation(Map.of("cleanup.policy", "delete"), null, 1, null)).isEmpty();
  }

  @Test
  void recordMustFitTopicAndProducer() {
    Map<String, String> small = Map.of("max.message.bytes", "1000");
    Map<String, String> large = Map.of("max.message.bytes", "8000000");

    assertThat(violation(small, KEY, 900, null)).isEmpty();
    assertThat(violation(small, KEY, 940, null)).contains("max.message.bytes is 1000");
    assertThat(violation(large, KEY, 2_000_000, null)).isEmpty();
    assertThat(violation(large, KEY, 4 << 20, null)).contains("the limit of a query");
    assertThat(violation(Map.of(), KEY, 4 << 20, null)).contains("the limit of a query");
  }

  @Test
  void timestampMustFitUnlessTopicReplacesIt() {
    String before = "message.timestamp.before.max.ms";
    String after = "message.timestamp.after.max.ms";
    Map<String, String> config = Map.of(before, "10", after, "20");

    assertThat(violation(config, KEY, 1, 989L)).contains(before);
    assertThat(violation(config, KEY, 1, 990L)).isEmpty();
    assertThat(violation(config, KEY, 1, 1020L)).isEmpty();
    assertThat(violation(config, KEY, 1, 1021L)).contains(after);
    assertThat(
            violation(
                Map.of(after, "20", "message.timestamp.type", "LogAppendTime"), KEY, 1, 1021L))
        .isEmpty();
  }
}
