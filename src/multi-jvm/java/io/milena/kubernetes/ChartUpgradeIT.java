package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.tier.S3Server;
import io.milena.upgrade.ReleaseArchive;
import io.milena.upgrade.UpgradeLoad;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Upgrades the previous release's chart and image under an {@link UpgradeLoad}, rolls the image
 * back, and upgrades it again. The charts and the images come from the Linux archives.
 */
@Tag("kubernetes")
@Timeout(1800)
@Isolated
@ExtendWith(KubernetesCluster.Resolver.class)
class ChartUpgradeIT {

  private static final String NAME = "rollback";
  private static final String MACHINE_IP = "10.77.0.1";

  @Test
  void upgradeAndRollbackLoseNoRecordAndBarelyPauseWrites(
      KubernetesCluster cluster, @TempDir Path directory) throws Exception {
    ReleaseArchive previous = ReleaseArchive.previous();
    ReleaseArchive current = ReleaseArchive.thisBuild();
    Path previousHome = previous.unpack(directory);
    Path currentHome = current.unpack(directory);
    // Building the images under load would take the nodes' CPU.
    String previousTag = cluster.loadImage(previousHome);
    cluster.loadImage(currentHome);
    Release release = new Release(cluster, NAME, directory, previousHome);
    List<String> entry = List.of(KubernetesCluster.ENTER.split(" "));
    Path log = Release.LOGS.resolve(NAME + "-load.log");
    try (UpgradeLoad load = new UpgradeLoad(entry, MACHINE_IP, log)) {
      release.install(tierValues(load.storeEndpoint()));
      load.start(release.bootstrap(), release.credentials(), previousHome);

      release.upgradeTo(currentHome);
      verify(release, current, load, "upgrade");
      release.set("image.tag=" + previousTag);
      verify(release, previous, load, "rollback");
      release.upgradeTo(currentHome);
      release.milena("features --upgrade milena.formats.version");
      verify(release, current, load, "second upgrade");
      load.finish();
    } finally {
      release.saveLogs(NAME);
      cluster.deleteNamespaces();
    }
  }

  private static String tierValues(String endpoint) {
    List<String> variables = UpgradeLoad.NODE_VARIABLES;
    StringBuilder values =
        new StringBuilder(
            "external.enabled=false,heap=512m,tier.url=s3://%s/milena,tier.endpoint=%s,tier.allTopics=true"
                .formatted(S3Server.BUCKET, endpoint));
    for (int i = 0; i < variables.size(); i++) {
      String[] variable = variables.get(i).split("=", 2);
      values.append(
          ",env[%1$d].name=%2$s,env[%1$d].value=%3$s".formatted(i, variable[0], variable[1]));
    }
    return values
        + UpgradeLoad.NODE_SETTINGS.stream()
            .map(setting -> ",config." + setting.replace(".", "\\."))
            .collect(Collectors.joining());
  }

  private static void verify(Release release, ReleaseArchive archive, UpgradeLoad load, String step)
      throws Exception {
    // The last pod gets as much time as the others before the commands and the next step need CPU.
    release.kubectl("wait --timeout=2m --for=jsonpath={.status.availableReplicas}=3 statefulset/m");
    load.verifyAfter(step);
    for (String pod : List.of("m-0", "m-1", "m-2")) {
      assertThat(release.kubectl("exec %s -- milena --version".formatted(pod)))
          .contains("Milena " + archive.version());
      assertThat(release.kubectl("logs " + pod)).doesNotContain("ERROR");
      // An idle client still has the address that either chart has advertised, and it does not
      // retry if the certificate lacks that name.
      release.verifyCertificate(pod + ".m-nodes");
      release.verifyCertificate(pod.replace("m-", "m-node-"));
    }
    assertThat(release.milena("tier --back-up")).doesNotContain("not backed up");
    release.milena("link status");
  }
}
