package io.milena.replication.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.RemovedReplicas;
import io.milena.metadata.image.TestReplicaSets;
import io.milena.storage.ForgedLogs;
import io.milena.storage.LogDirectory;
import io.milena.storage.manifest.ManifestEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 has a log of partition t-0, and returns after the metadata was written as a snapshot. */
class StrayLogsTest {

  private static final Uuid TOPIC = new Uuid(5, 5);
  private static final int EPOCH = 3;

  @TempDir Path path;
  private MetadataImage image = MetadataImage.EMPTY;

  @BeforeEach
  void createTopic() throws IOException {

    apply(set(0, 1, 2));
    apply(set(1, 2, 3));
    apply(new MetadataRecord.TopicCreated("t", TOPIC, false, List.of(0)));
    writeLog("t-0", TOPIC, EPOCH);
  }

  @Test
  void logOfADeletedTopicIsDeleted() {
    apply(new MetadataRecord.TopicDeleted(TOPIC));
    assertThat(logsAfterStart()).isEmpty();
  }

  @Test
  void logIsDeletedAfterItsPartitionMovedToAnotherSet() {
    apply(new MetadataRecord.PartitionsMoved(TOPIC, Map.of(0, 1)));
    assertThat(logsAfterStart()).isEmpty();
  }

  @Test
  void logIsDeletedAfterItsSetDroppedTheNode() {
    apply(set(0, 2));
    assertThat(logsAfterStart()).isEmpty();
  }

  @Test
  void logThatWasWrittenAfterTheRecordedMoveIsQuarantined() throws IOException {
    apply(set(0, 2));
    writeLog("t-0", TOPIC, EPOCH + 1);
    assertThat(logsAfterStart()).containsExactly("t-0.ID-stray");
  }

  @Test
  void logsThatTheMetadataNeverAssignedToTheNodeAreQuarantined() throws IOException {
    apply(new MetadataRecord.TopicDeleted(TOPIC));
    Uuid elsewhere = new Uuid(6, 6);
    apply(new MetadataRecord.TopicCreated("elsewhere", elsewhere, false, List.of(1)));
    writeLog("elsewhere-0", elsewhere, 0);
    writeLog("elsewhere-1", elsewhere, 0);
    writeLog("t-1", new Uuid(7, 7), 0);
    assertThat(logsAfterStart())
        .containsExactlyInAnyOrder("elsewhere-0.ID-stray", "elsewhere-1.ID-stray", "t-1.ID-stray");
  }

  @Test
  void historyIsBoundedAndAnEvictedDeletionQuarantines() {
    apply(new MetadataRecord.TopicDeleted(TOPIC));
    for (int i = 0; i < RemovedReplicas.LIMIT; i++) {
      Uuid id = new Uuid(8, i);
      apply(new MetadataRecord.TopicCreated("other", id, false, List.of(0, 0)));
      apply(new MetadataRecord.PartitionsMoved(id, Map.of(0, 1, 1, 1)));
      apply(new MetadataRecord.TopicDeleted(id));
    }
    assertThat(image.topics().removed().deletedTopics()).hasSize(RemovedReplicas.LIMIT);
    assertThat(image.topics().removed().moves()).hasSize(RemovedReplicas.LIMIT);
    assertThat(logsAfterStart()).containsExactly("t-0.ID-stray");
  }

  @Test
  void logOfATopicWithTheLongestNameIsDeleted() throws IOException {
    writeLog("t".repeat(249) + "-0", TOPIC, 0);
    apply(new MetadataRecord.TopicDeleted(TOPIC));
    assertThat(logsAfterStart()).isEmpty();
  }

  @Test
  void directoriesThatOnlyEndLikeDeletedLogsAreKept() throws IOException {
    apply(new MetadataRecord.TopicDeleted(TOPIC));
    writeLog("do-not-delete", TOPIC, 0);
    writeLog("t-0.backup-delete", TOPIC, 0);
    assertThat(logsAfterStart()).containsExactlyInAnyOrder("do-not-delete", "t-0.backup-delete");
  }

  private static MetadataRecord set(int id, Integer... nodes) {
    List<Integer> replicas = List.of(nodes);
    return new MetadataRecord.ReplicaSetChanged(
        TestReplicaSets.of(id, replicas, 2, EPOCH, replicas).build());
  }

  private void apply(MetadataRecord record) {
    image = MetadataReplay.replay(image, record);
  }

  private void writeLog(String name, Uuid topicId, int epoch) throws IOException {
    Path log = Files.createDirectories(path.resolve(name));
    ForgedLogs.write(log, topicId, 0, List.of(new ManifestEvent.EpochStarted(epoch, 0)));
  }

  private List<String> logsAfterStart() {
    try (LogDirectory directory = LogDirectory.open(path)) {
      StrayLogs strays = new StrayLogs(1, LogDirectories.of(directory), new AssignedReplicas());
      strays.onImage(MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(image)));
      strays.remove();
      strays.deleteFiles();
    }
    return List.of(path.toFile().list((_, name) -> !name.startsWith("."))).stream()
        .map(name -> name.replaceFirst("\\w{32}", "ID"))
        .toList();
  }
}
