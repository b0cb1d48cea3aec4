package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Follows the procedures of docs/operations/kubernetes.md under transactional load. The tests share
 * a release, and each leaves it with three ready nodes.
 */
@Tag("kubernetes")
@Timeout(1800)
@Isolated
@ExtendWith(KubernetesCluster.Resolver.class)
class OperationsIT {

  @TempDir static Path directory;
  private static Release release;
  private Load load;

  @BeforeAll
  @Timeout(1800)
  static void install(KubernetesCluster cluster) throws Exception {
    release = new Release(cluster, "operations", directory, Release.THIS_BUILD);
    try {
      release.install("external.type=NodePort");
    } finally {
      release.saveLogs("install");
    }
  }

  @AfterAll
  static void uninstall(KubernetesCluster cluster) throws Exception {
    cluster.deleteNamespaces();
  }

  @BeforeEach
  void startLoad(TestInfo test) throws Exception {
    load = new Load(release, release.bootstrap(), test.getTestMethod().orElseThrow().getName());
    load.awaitCommits();
  }

  @AfterEach
  void verifyLoad() throws Exception {
    try {
      load.stopAndVerify();
    } finally {
      load.close();
      release.saveLogs(load.topic());
    }
  }

  @Test
  void commandsWorkInAPodAndThroughANodePort() throws Exception {
    assertThat(release.milena("cluster")).contains("m-node-0.", "m-node-1.", "m-node-2.", "zone-a");

    // The working directory is read-only.
    assertThat(release.milena("debug bundle")).contains("/tmp/milena-1000/milena-bundle-");
    release.kubectl("exec m-0 -- bash -c", "test -s /tmp/milena-1000/milena-bundle-*.zip");

    String nodePort = release.field("pod/m-0", "/status/hostIP") + ":31090";
    assertThat(release.milenaOutside(nodePort, "consume " + load.topic() + " --count 1"))
        .containsPattern("(?m)^\\d+:0$");
  }

  @Test
  void scalingRestartsNoOtherNode() throws Exception {
    List<String> containers = release.containers();
    release.createVolume("m-3");
    release.set("replicas=4");
    release.milena("cluster rebalance");
    assertThat(release.milena("cluster"))
        .as("node 4 has in-sync replicas")
        .containsPattern("(?m)^ +4 +m-node-3.* live .* [1-9]\\d*$");
    load.awaitCommits();

    assertThat(release.milena("cluster decommission 4")).contains("drained: node 4");
    release.kubectl("delete pod m-3");
    release.awaitExit("m-3", "Node 4 has been decommissioned");
    release.set("replicas=3,scaleDownTo=3");

    assertThat(release.milena("cluster")).doesNotContain("m-node-3");
    assertThat(release.containers()).isEqualTo(containers);
  }

  @Test
  void evictionIsRejectedWhileAnotherNodeIsIsolated(KubernetesCluster cluster) throws Exception {
    List<String> containers = release.containers();
    String address = release.field("pod/m-2", "/status/podIP");
    cluster.run(0, KubernetesCluster.FILES + "pod-network isolate " + address);
    try {
      awaitAllowedDisruptions(0);
      assertThat(release.evict(1, "m-1")).contains("disruption budget");
      assertThat(release.helm(1, "--set podLabels.team=payments"))
          .contains("Only 2 of the 3 pods", "upgradeUnreadyAt=");
      load.awaitCommits();
    } finally {
      cluster.run(0, KubernetesCluster.FILES + "pod-network reconnect " + address);
    }
    awaitAllowedDisruptions(1);
    assertThat(release.containers()).isEqualTo(containers);

    release.evict(0, "m-1");
    release.awaitReady();
    assertThat(release.containers()).doesNotContain(containers.get(1));
  }

  /** The old address stays silent, and the replacement pod gets another one. */
  @Test
  void podOfAVanishedMachineRejoinsOnANewAddress(KubernetesCluster cluster) throws Exception {
    String address = release.field("pod/m-1", "/status/podIP");
    cluster.run(0, KubernetesCluster.FILES + "pod-network isolate " + address);
    release.kubectl("delete pod m-1 --now");
    load.awaitCommits();
    release.awaitReady();
    assertThat(release.field("pod/m-1", "/status/podIP")).isNotEqualTo(address);
    KubernetesCluster.await("the new pod is in sync")
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(release.milena("cluster")).contains(" 0 under-replicated"));
  }

  private static void awaitAllowedDisruptions(int count) throws Exception {
    release.kubectl("wait pdb/m --timeout=5m --for=jsonpath={.status.disruptionsAllowed}=" + count);
  }

  /** The first pod is the least friendly case, because it must not bootstrap a second cluster. */
  @Test
  void podWithALostVolumeRejoinsAfterItsNodeIsUnregistered() throws Exception {
    release.kubectl("delete pvc/data-m-0 pod/m-0");
    Path volume = release.createVolume("m-0");
    release.awaitExit("m-0", "milena unregister 1");
    load.awaitCommits();

    release.kubectl("exec m-1 -- milena unregister 1");
    release.awaitReady();

    assertThat(release.milena("cluster")).contains("m-node-1.", " 0 under-replicated");
    assertThat(volume).isDirectoryRecursivelyContaining("glob:**/" + load.topic() + "-0/*.log");
  }

  /** When all pods are deleted together, two of them can pass the preStop hook before the third. */
  @Test
  void lastPodDoesNotWaitForAQuorumThatHasStopped() throws Exception {
    release.kubectl("cordon machine");
    try {
      release.kubectl("delete pod m-0 m-1 --now");
      // The hook would wait for 30 minutes.
      release.kubectl("delete pod m-2 --timeout=55s");
    } finally {
      release.kubectl("uncordon machine");
    }
    release.awaitReady();
  }

  /** The volumes are directories, so no storage driver acts on the enlarged claims. */
  @Test
  void enlargingVolumesRestartsNoNode() throws Exception {
    List<String> containers = release.containers();
    assertThat(release.helm(1, "--set storage.size=40Gi")).contains("--cascade=orphan");

    release.kubectl(
        "patch pvc data-m-0 data-m-1 data-m-2 -p",
        "{\"spec\":{\"resources\":{\"requests\":{\"storage\":\"40Gi\"}}}}");
    release.kubectl("delete statefulset m --cascade=orphan");
    release.set("storage.size=40Gi");

    assertThat(
            release.field(
                "statefulset/m", "/spec/volumeClaimTemplates/0/spec/resources/requests/storage"))
        .isEqualTo("40Gi");
    assertThat(release.containers()).isEqualTo(containers);
  }
}
