package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.storage.Checkpoint;
import io.milena.storage.ForgedLogs;
import io.milena.storage.manifest.ManifestFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests retention, cleanup of leftover directories and handling of corruption in a complete node.
 */
@Timeout(60)
class LogMaintenanceTest {

  private static final int SEGMENT_BYTES = 1 << 20;

  @TempDir Path data;

  private TestNode start() {
    return TestNode.start(
        data, Map.of("log.retention.check.interval.ms", "50", "log.cleaner.backoff.ms", "50"));
  }

  private Path directory(String partition) {
    return data.resolve("partitions").resolve(partition);
  }

  private static void createTopic(TestNode node, String name, Map<String, String> config)
      throws Exception {
    try (Admin admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic(name, 1, (short) 1).configs(config))).all().get();
    }
  }

  private static void write(TestNode node, String topic, int count) throws Exception {
    try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
      for (int i = 0; i < count; i++) {
        producer.send(new ProducerRecord<>(topic, i + "-" + "x".repeat(10_000)));
      }
      producer.send(new ProducerRecord<>(topic, "last")).get();
    }
  }

  private static long offset(TestNode node, String topic, OffsetSpec spec) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    try (Admin admin = node.admin()) {
      return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
    }
  }

  private long files(String partition, String suffix) {
    try (Stream<Path> files = Files.list(directory(partition))) {
      return files.filter(file -> file.toString().endsWith(suffix)).count();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Test
  void retentionDeletesSegmentsBySizeAndTimeAndFilesAfterDelay() throws Exception {
    try (TestNode node = start()) {
      Map<String, String> config = new HashMap<>();
      config.put("segment.bytes", "" + SEGMENT_BYTES);
      config.put("file.delete.delay.ms", "300");
      config.put("retention.bytes", "" + 2 * SEGMENT_BYTES);
      createTopic(node, "size", config);
      write(node, "size", 600);
      Await.until(() -> files("size-0", ".log") <= 3, "retention.bytes");
      assertThat(offset(node, "size", OffsetSpec.earliest())).isPositive();
      Await.until(() -> files("size-0", ".deleted") == 0, "file.delete.delay.ms");

      createTopic(node, "time", Map.of("retention.ms", "500", "file.delete.delay.ms", "0"));
      write(node, "time", 10);
      Await.until(() -> offset(node, "time", OffsetSpec.earliest()) == 11, "retention.ms");
      Await.until(() -> files("time-0", ".log") == 1, "the active segment went too");
      Await.until(() -> files("time-0", ".deleted") == 0, "without delay");
      write(node, "time", 0);
      assertThat(offset(node, "time", OffsetSpec.latest())).isEqualTo(12);
    }
  }

  @Test
  void deleteRecordsStoresLogStartOffsetImmediately() throws Exception {
    try (TestNode node = start();
        Admin admin = node.admin()) {
      createTopic(node, "t", Map.of());
      write(node, "t", 20);
      admin
          .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(7)))
          .all()
          .get();
      assertThat(ForgedLogs.manifest(directory("t-0")).startOffset()).isEqualTo(7);
    }
    try (TestNode node = start()) {
      assertThat(offset(node, "t", OffsetSpec.earliest())).isEqualTo(7);
    }
  }

  @Test
  void checkpointOfADeletedTopicDeletesNothingOfItsSuccessor() throws Exception {
    Path checkpoint = data.resolve("partitions").resolve(Checkpoint.NAME);
    try (TestNode node = start();
        Admin admin = node.admin()) {
      createTopic(node, "t", Map.of());
      write(node, "t", 29);
      admin
          .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(20)))
          .all()
          .get();
    }
    byte[] old = Files.readAllBytes(checkpoint);
    try (TestNode node = start();
        Admin admin = node.admin()) {
      admin.deleteTopics(List.of("t")).all().get();
      createTopic(node, "t", Map.of());
      write(node, "t", 9);
    }

    Files.write(checkpoint, old);

    try (TestNode node = start()) {
      assertThat(offset(node, "t", OffsetSpec.earliest())).isZero();
      assertThat(offset(node, "t", OffsetSpec.latest())).isEqualTo(10);
    }
  }

  @Test
  void unknownLogsAreQuarantinedAndLeftoversDeletedAtTheStart() throws Exception {
    try (TestNode node = start()) {
      createTopic(node, "kept", Map.of());
      createTopic(node, "remade", Map.of());
      write(node, "kept", 3);
      write(node, "remade", 3);
    }
    copyWithTopicId("kept-0", "gone-0");
    copyWithTopicId("kept-0", "remade-0");
    copyWithTopicId("kept-0", "gone-1.0123456789abcdef0123456789abcdef-delete");
    copyWithTopicId("kept-0", "nameless-0");
    Files.delete(directory("nameless-0").resolve(ManifestFile.NAME));
    Path foreign = Files.createDirectory(directory("lost+found"));
    Path oldCopy = Files.createDirectory(directory("kept-0." + "0".repeat(32) + "-expiring"));
    Files.setLastModifiedTime(oldCopy, FileTime.fromMillis(0));
    try (TestNode node = start()) {
      assertThat(directory("gone-0")).doesNotExist();
      assertThat(foreign).exists();
      assertThat(offset(node, "kept", OffsetSpec.latest())).isEqualTo(4);
      write(node, "remade", 0);
      assertThat(offset(node, "remade", OffsetSpec.latest()))
          .as("no offset is reused")
          .isEqualTo(5);
      Await.until(
          () -> {
            try (Stream<Path> entries = Files.list(data.resolve("partitions"))) {
              return entries.noneMatch(entry -> entry.toString().endsWith("-delete"));
            }
          },
          "the leftover files are deleted");
      assertThat(oldCopy).exists();
      try (Stream<Path> entries = Files.list(data.resolve("partitions"))) {
        assertThat(
                entries.map(entry -> entry.getFileName().toString().replaceFirst("\\w{32}", "ID")))
            .doesNotContain("nameless-0")
            .contains("nameless-0.ID-stray", "gone-0.ID-stray", "remade-0.ID-stray");
      }
    }
  }

  private void copyWithTopicId(String from, String to) throws IOException {
    Files.createDirectories(directory(to));
    try (Stream<Path> files = Files.list(directory(from))) {
      for (Path file : files.toList()) {
        Files.copy(
            file, directory(to).resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
    }
    ForgedLogs.changeTopicId(directory(to), Uuid.randomUuid());
  }

  @Test
  void failedLogDoesNotAffectOtherLogs() throws Exception {
    // The write must detect the failure, not the node's periodic file check.
    Map<String, String> blind = Map.of("replica.high.watermark.checkpoint.interval.ms", "3600000");
    try (TestNode node = TestNode.start(data, blind)) {
      createTopic(node, "good", Map.of());
      createTopic(node, "bad", Map.of("segment.bytes", "" + SEGMENT_BYTES));
      write(node, "good", 3);
      write(node, "bad", 3);
      deleteFiles(directory("bad-0"));
      assertThatThrownBy(
              () -> {
                try (KafkaProducer<String, String> producer =
                    node.producer(Map.of("retries", "0", "enable.idempotence", "false"))) {
                  for (int i = 0; i < 500; i++) {
                    producer.send(new ProducerRecord<>("bad", "x".repeat(10_000))).get();
                  }
                }
              })
          .hasCauseInstanceOf(KafkaStorageException.class);
      write(node, "good", 3);
    }
    assertThat(Checkpoint.read(data.resolve("partitions")).lastRun().isClean())
        .as("one log was not closed")
        .isFalse();
    Files.writeString(directory("bad-0"), "not a directory");
    try (TestNode node = start()) {
      write(node, "good", 3);
      assertThat(offset(node, "good", OffsetSpec.latest())).isEqualTo(12);
      assertThat(hasLeader(node, "bad")).isFalse();
    }
  }

  /** The partition is idle, so no write would detect the removal before the node stops. */
  @Test
  void aRemovedDirectoryIsNoticedAndItsOffsetsAreNotUsedAgain() throws Exception {
    Map<String, String> settings = Map.of("replica.high.watermark.checkpoint.interval.ms", "100");
    try (TestNode node = TestNode.start(data, settings)) {
      createTopic(node, "idle", Map.of());
      write(node, "idle", 3);
      Await.until(
          () -> ForgedLogs.checkpointOf(directory("idle-0")).highWatermark() == 4, "a checkpoint");
      deleteFiles(directory("idle-0"));
      Await.until(() -> !hasLeader(node, "idle"), "the replica is offline");
    }
    try (TestNode node = TestNode.start(data, settings)) {
      assertThat(offset(node, "idle", OffsetSpec.earliest())).as("nothing was deleted").isZero();
      write(node, "idle", 0);
      assertThat(offset(node, "idle", OffsetSpec.latest())).isEqualTo(5);
    }
  }

  private static boolean hasLeader(TestNode node, String topic) throws Exception {
    try (Admin admin = node.admin()) {
      Node leader =
          admin
              .describeTopics(List.of(topic))
              .allTopicNames()
              .get()
              .get(topic)
              .partitions()
              .getFirst()
              .leader();
      return leader != null && !leader.isEmpty();
    }
  }

  private static void deleteFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    Files.delete(directory);
  }

  @Test
  void truncatesCorruptTailAndLosesOnlyBatchWithFlippedBit() throws Exception {
    try (TestNode node = start()) {
      for (String topic : List.of("tail", "active", "sealed")) {
        createTopic(node, topic, Map.of("segment.bytes", "" + SEGMENT_BYTES));
        write(node, topic, topic.equals("sealed") ? 200 : 5);
      }
    }
    // Simulate a kill -9 with nothing flushed.
    ForgedLogs.forgetFlushes(data.resolve("partitions"));
    Files.write(
        directory("tail-0").resolve("00000000000000000000.log"),
        new byte[300],
        StandardOpenOption.APPEND);
    flipBit("active-0");
    flipBit("sealed-0");
    try (TestNode node = start()) {
      Await.until(
          () -> ForgedLogs.checkpointOf(directory("tail-0")).recoveryPoint() == 6,
          "the recovery point is checkpointed");
      assertThat(offset(node, "tail", OffsetSpec.latest())).isEqualTo(6);
      write(node, "tail", 0);
      assertThat(offset(node, "tail", OffsetSpec.latest())).isEqualTo(7);
      for (String topic : List.of("active", "sealed")) {
        long end = offset(node, topic, OffsetSpec.latest());
        assertThat(end).isEqualTo(topic.equals("sealed") ? 201 : 6);
        write(node, topic, 0);
        assertThat(readAround(node, topic, end + 1))
            .isNotEmpty()
            .hasSizeLessThanOrEqualTo((int) end);
      }
    }
  }

  /** Returns the readable values of a partition whose first batch is corrupt. */
  private static List<String> readAround(TestNode node, String topic, long end) {
    TopicPartition partition = new TopicPartition(topic, 0);
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer = node.consumer(Map.of())) {
      consumer.assign(List.of(partition));
      assertThatThrownBy(
              () -> {
                while (consumer.position(partition) < end) {
                  consumer.poll(Duration.ofMillis(100));
                }
              })
          .isInstanceOf(KafkaException.class)
          .hasStackTraceContaining("corrupt");
      assertThat(consumer.position(partition)).isZero();
      for (long next = 1; values.isEmpty(); next++) {
        consumer.seek(partition, next);
        try {
          while (consumer.position(partition) < end) {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
          }
        } catch (KafkaException stillCorrupt) {
          assertThat(values).isEmpty();
        }
      }
    }
    return values;
  }

  private void flipBit(String partition) throws IOException {
    try (RandomAccessFile log =
        new RandomAccessFile(
            directory(partition).resolve("00000000000000000000.log").toFile(), "rw")) {
      log.seek(500);
      int was = log.read();
      log.seek(500);
      log.write(was ^ 1);
    }
  }
}
