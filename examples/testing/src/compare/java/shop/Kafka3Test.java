package shop;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;

/** The broker has the same time-saving settings as a MilenaCluster. */
@ExtendWith(FirstRecord.class)
@EmbeddedKafka(
    count = 3,
    topics = "orders",
    partitions = 1,
    brokerProperties = {"group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=3"})
class Kafka3Test {
  @Test
  void firstRecord(EmbeddedKafkaBroker broker) throws Exception {
    FirstRecord.read("kafka-3", broker.getBrokersAsString());
  }
}
