package io.milena.common.notation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

class DeadLetterTest {

  private static Header[] headers(String... pairs) {
    return Stream.of(pairs)
        .map(pair -> pair.split("=", 2))
        .map(pair -> new RecordHeader(pair[0], pair.length == 1 ? null : Utils.utf8(pair[1])))
        .toArray(Header[]::new);
  }

  @Test
  void recognizesConnectStreamsAndSpringHeaders() {
    DeadLetter expected =
        new DeadLetter("orders", 2, 7L, false, "Bad: no a.b", List.of(headers("own=1")));
    assertThat(
            DeadLetter.of(
                headers(
                    "own=1",
                    "__connect.errors.topic=orders",
                    "__connect.errors.partition=2",
                    "__connect.errors.offset=7",
                    "__connect.errors.exception.class.name=x.Bad",
                    "__connect.errors.exception.message=no a.b\nat all")))
        .contains(new DeadLetter("orders", 2, 7L, true, expected.cause(), expected.headers()));
    assertThat(
            DeadLetter.of(
                headers(
                    "own=1",
                    "__streams.errors.topic=orders",
                    "__streams.errors.partition=2",
                    "__streams.errors.offset=7",
                    "__streams.errors.exception=x.Bad: no a.b",
                    "__streams.errors.message=no a.b")))
        .contains(expected);
    assertThat(
            DeadLetter.of(
                headers(
                    "kafka_dlt-original-topic=earlier",
                    "own=1",
                    "kafka_dlt-original-topic=orders",
                    "kafka_dlt-original-partition=\0\0\0\2",
                    "kafka_dlt-original-offset=\0\0\0\0\0\0\0\7",
                    "kafka_dlt-exception-fqcn=x.Bad",
                    "kafka_dlt-exception-message=no a.b")))
        .contains(expected);
  }

  @Test
  void retryableTopicLetterReturnsToTheMainTopicWithoutItsRetryState() {
    assertThat(
            DeadLetter.of(
                headers(
                    "kafka_correlationId=7",
                    "kafka_original-topic=orders",
                    "kafka_original-partition=\0\0\0\2",
                    "kafka_dlt-original-consumer-group=shop",
                    "retry_topic-attempts=\0\0\0\3",
                    "kafka_original-topic=orders-retry-0",
                    "kafka_original-partition=\0\0\0\0",
                    "kafka_exception-fqcn=x.Bad",
                    "kafka_exception-message=no a.b")))
        .contains(
            new DeadLetter(
                "orders",
                2,
                null,
                false,
                "Bad: no a.b",
                List.of(headers("kafka_correlationId=7"))));
  }

  @Test
  void springCloudStreamAndSmallRyeHeadersAreRecognized() {
    DeadLetter expected =
        new DeadLetter("orders", 2, null, false, "Bad: no", List.of(headers("x-original-uri=/")));
    assertThat(
            DeadLetter.of(
                headers(
                    "x-original-uri=/",
                    "x-original-topic=orders",
                    "x-original-partition=\0\0\0\2",
                    "x-exception-fqcn=x.Bad",
                    "x-exception-message=no")))
        .contains(expected);
    for (String prefix : List.of("dead-letter-", "delayed-retry-")) {
      assertThat(
              DeadLetter.of(
                  headers(
                      "x-original-uri=/",
                      prefix + "topic=orders",
                      prefix + "partition=2",
                      prefix + "exception-class-name=x.Bad",
                      prefix + "reason=no")))
          .contains(expected);
    }
  }

  @Test
  void onlyTheTopicIsNeeded() {
    assertThat(DeadLetter.of(headers("__streams.errors.topic=t", "__streams.errors.partition=-1")))
        .contains(new DeadLetter("t", null, null, false, null, List.of()));
    assertThat(DeadLetter.of(headers("__streams.errors.topic", "__streams.errors.partition=1")))
        .isEmpty();
  }
}
