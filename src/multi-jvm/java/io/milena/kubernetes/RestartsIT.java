package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.faults.PreviousRelease;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Replaces the pods of the nodes, the Connect worker and the SQL server while records pass through
 * all of them.
 */
@Tag("kubernetes")
@Timeout(1800)
@Isolated
@ExtendWith(KubernetesCluster.Resolver.class)
class RestartsIT {

  private final KubernetesCluster cluster;
  @TempDir Path directory;

  RestartsIT(KubernetesCluster cluster) {
    this.cluster = cluster;
  }

  @AfterEach
  void uninstall() throws Exception {
    cluster.deleteNamespaces();
  }

  @Test
  void deletingAllPodsLosesNoRecord() throws Throwable {
    replacePods(
        "deletion",
        Release.THIS_BUILD,
        release -> {
          release.kubectl("delete pod --all");
          release.awaitReady();
        });
  }

  @Test
  void upgradeFromThePreviousReleaseLosesNoRecord() throws Throwable {
    replacePods(
        "upgrade",
        PreviousRelease.checkout(),
        release -> {
          release.upgradeTo(Release.THIS_BUILD);
          release.milena("features --upgrade milena.formats.version");
        });
  }

  private void replacePods(String name, Path checkout, ThrowingConsumer<Release> replacement)
      throws Throwable {
    Release release = new Release(cluster, name, directory, checkout);
    try {
      // The cluster has no load balancers, so the external names are those of their Services.
      String domain = "." + name + ".svc.cluster.local";
      release.install(
          "external.host=m-external-{ordinal}%s,external.bootstrapHost=m-external%1$s"
              .formatted(domain));
      try (Load load = new Load(release, "m-external" + domain + ":9094", name)) {
        load.awaitCommits();
        CopyPipeline pipeline = CopyPipeline.start(release, load, directory);
        List<String> containers = release.containers();

        replacement.accept(release);

        assertThat(release.containers()).hasSize(5).doesNotContainAnyElementsOf(containers);
        pipeline.verify(load.stopAndVerify());
        assertThat(release.milena("sql -e", "SHOW QUERIES;"))
            .as("a node's pod uses the release's SQL server")
            .contains("RUNNING");
      }
    } finally {
      release.saveLogs(name);
    }
  }
}
