package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.NodeProcesses;
import io.milena.faults.CopierProcess.Client;
import io.milena.faults.FaultCluster.Disks;
import io.milena.faults.JobWorker.Protocol;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.node.Await;
import io.milena.testing.process.NodeJvm;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Upgrades a secured cluster of the previous release node by node, rolls it back, and upgrades it
 * again, enables the new formats and restarts it, while transactions and a share group run
 * (docs/operations/upgrade.md).
 */
@Tag(WHOLE_LIST)
@Timeout(1_200)
@Isolated
class UpgradeIT {

  private static final short NEWEST_LEVEL =
      ClusterFeatures.find(ClusterFeatures.FORMATS).maxLevel();

  private static NodeJvm previous;

  @RegisterExtension
  static final FaultExtension CLUSTER =
      FaultExtension.secured(3, Disks.REAL).preparing(node -> node.jvm(previous));

  @BeforeAll
  static void buildPreviousRelease() throws IOException, InterruptedException {
    previous = PreviousRelease.build();
  }

  @Test
  void upgradesAndRollsBackUnderLoad() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    String name = "upgrade from " + PreviousRelease.VERSION + ", rollback and upgrade";
    try (ExactlyOnceCase chain = ExactlyOnceCase.begin(name, cluster, 1, List.of(Client.JAVA));
        JobCase jobs = new JobCase(name, cluster)) {
      jobs.start(Protocol.SHARE);
      Load load = new Load(cluster, chain, jobs);
      boolean hasNewLevel = formatLevel(cluster) < NEWEST_LEVEL;

      load.restartWith(NodeProcesses.thisBuild(), 1, 2);
      if (hasNewLevel) {
        // If node 3 leads the metadata quorum, it rejects the level as unknown.
        assertThatThrownBy(() -> raiseFormatLevel(cluster))
            .hasCauseInstanceOf(InvalidUpdateVersionException.class)
            .message()
            .containsAnyOf("Node 3 does not support", "This cluster only supports versions");
      }
      load.restartWith(NodeProcesses.thisBuild(), 3);
      load.restartWith(previous, 3, 1, 2);
      load.restartWith(NodeProcesses.thisBuild(), 2, 3, 1);
      raiseFormatLevel(cluster);
      load.awaitRecovery();

      if (hasNewLevel) {
        assertRollbackIsRejected(cluster);
        load.awaitRecovery();
        load.restartWith(NodeProcesses.thisBuild(), 1, 3);
      }

      chain.finish();
      jobs.finish();
    }
  }

  private static void assertRollbackIsRejected(FaultCluster cluster) throws Exception {
    NodeProcess node = cluster.node(2);
    node.terminate();
    node.jvm(previous);
    node.launch();
    // The node reads the new metadata and registers concurrently, so either step can fail first.
    Await.until(
        () ->
            node.output().contains("this release is too old for the cluster")
                || node.output()
                    .contains("The release of node 2 is incompatible with this cluster"),
        "the previous release reports that it does not support the format level");
    node.kill();
    node.jvm(NodeProcesses.thisBuild());
    cluster.start(2);
  }

  private static short formatLevel(FaultCluster cluster) throws Exception {
    return cluster
        .admin()
        .describeFeatures()
        .featureMetadata()
        .get()
        .finalizedFeatures()
        .get(ClusterFeatures.FORMATS)
        .maxVersionLevel();
  }

  private static void raiseFormatLevel(FaultCluster cluster) throws Exception {
    cluster
        .admin()
        .updateFeatures(
            Map.of(ClusterFeatures.FORMATS, new FeatureUpdate(NEWEST_LEVEL, UpgradeType.UPGRADE)),
            new UpdateFeaturesOptions())
        .all()
        .get(30, TimeUnit.SECONDS);
  }

  private record Load(FaultCluster cluster, ExactlyOnceCase chain, JobCase jobs) {

    void restartWith(NodeJvm release, int... ids) throws Exception {
      for (int id : ids) {
        assertThat(cluster.node(id).terminate()).isIn(0, 143);
        cluster.node(id).jvm(release);
        cluster.start(id);
        awaitRecovery();
      }
    }

    void awaitRecovery() throws Exception {
      cluster.awaitHealed(chain.output());
      cluster.awaitHealed(jobs.topic());
      cluster.awaitInternalTopicsHealed();
      chain.awaitProgress();
      jobs.awaitProgress();
    }
  }
}
