package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.settings.StartupException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node with two log directories, of which one or both are cordoned (KIP-1066). */
@Timeout(120)
class CordonedLogDirsTest {

  @TempDir Path directory;

  @Test
  void cordonedDirectoriesReceiveNoReplicas() throws Exception {
    String first = directory.resolve("first").toString();
    String second = directory.resolve("second").toString();
    try (TestNode node =
            TestNode.start(
                directory.resolve("data"),
                Map.of("log.dirs", first + "," + second, "cordoned.log.dirs", first));
        Admin admin = node.admin()) {
      int id = node.node().nodeId();
      create(admin, "before");
      Await.until(
          () -> describe(admin, id).get(second).replicaInfos().size() == 4,
          "all replicas are in the second directory");
      assertThat(describe(admin, id).get(first).isCordoned()).isTrue();
      assertThat(describe(admin, id).get(second).isCordoned()).isFalse();
      assertThatThrownBy(() ->
              admin
                  .alterReplicaLogDirs(Map.of(new TopicPartitionReplica("before", 0, id), first))
                  .all()
                  .get())
          .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);

      cordon(admin, id, first + "," + second);
      assertThatThrownBy(() -> create(admin, "after"))
          .hasCauseInstanceOf(InvalidReplicationFactorException.class)
          .hasMessageContaining("cordoned");

      cordon(admin, id, second);
      create(admin, "after");
      Await.until(
          () -> describe(admin, id).get(first).replicaInfos().size() == 4,
          "the new replicas are in the first directory");
    }
  }

  @Test
  void anUnknownDirectoryIsRejectedAtStartup() {
    assertThatThrownBy(() -> TestNode.start(directory, Map.of("cordoned.log.dirs", "/unknown")))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("cordoned.log.dirs: /unknown");
  }

  private static void create(Admin admin, String topic) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 4, (short) 1))).all().get();
  }

  private static Map<String, LogDirDescription> describe(Admin admin, int id) throws Exception {
    return admin.describeLogDirs(List.of(id)).allDescriptions().get().get(id);
  }

  private static void cordon(Admin admin, int id, String value) throws Exception {
    AlterConfigOp change =
        new AlterConfigOp(new ConfigEntry("cordoned.log.dirs", value), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id)),
                List.of(change)))
        .all()
        .get();
  }
}
