package io.milena.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.tier.S3Server;
import io.milena.upgrade.ReleaseArchive;
import io.milena.upgrade.UpgradeLoad;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Follows "Upgrade a cluster" under an {@link UpgradeLoad}, with the Linux archives of the previous
 * release and of this build: it upgrades, rolls back and upgrades again. It needs root.
 */
@Tag("installation")
@Isolated
@Timeout(1_800)
class RollingUpgradeIT {
  private static final String PAGE = "docs/operations/upgrade.md";

  /** The command also warns about this machine's limits, so its exit code is ignored. */
  private static final String CHECK = "milena check || true";

  private static final String UNFINISHED = "The upgrade is not finished";

  @TempDir Path shared;
  @TempDir Path outside;

  @Test
  void upgradeAndRollbackLoseNoRecordAndBarelyPauseWrites() throws Exception {
    ReleaseArchive previous = ReleaseArchive.previous();
    ReleaseArchive current = ReleaseArchive.thisBuild();
    Path log = Path.of("target/test-logs/rolling-upgrade-load.log");
    try (Hosts hosts = new Hosts(shared)) {
      hosts.start(previous, current);
      prepare(previous, hosts);
      prepare(current, hosts);
      try (UpgradeLoad load = new UpgradeLoad(hosts.resolvingNames(), hosts.outsideIp(), log)) {
        install(hosts, previous.version(), load.storeEndpoint());
        load.start("a.example:9092,b.example:9092", credentials(), previous.unpack(outside));

        moveTo(current, hosts, load, "upgrade");
        moveTo(previous, hosts, load, "rollback");
        PageCommands page = moveTo(current, hosts, load, "second upgrade");

        Host first = hosts.all().getFirst();
        assertThat(first.run(CHECK))
            .containsPattern("(?m)^(passed|FAILED: \\d+ problems? found)$")
            .contains(UNFINISHED)
            .doesNotContain("could not be checked");
        assertThat(first.run(page.next("features --upgrade"))).contains("milena.formats.version");
        page.assertNoneRemaining();
        hosts.runOnEach("! grep 'older than the logs' /var/log/milena.log");
        hosts.runOnEach("rm -r /opt/milena-" + previous.version());
        load.verifyAfter("last step");
        assertThat(first.run(CHECK)).doesNotContain(UNFINISHED);
        load.finish();
      }
    }
  }

  private static PageCommands pageFor(ReleaseArchive release) throws IOException {
    String text = Files.readString(Path.of(PAGE)).replace("VERSION", release.version());
    return new PageCommands(PAGE, text);
  }

  /** Unpacks a release and trains its cache. The hosts are alike, so the others get a copy. */
  private static void prepare(ReleaseArchive release, Hosts hosts) throws Exception {
    PageCommands page = pageFor(release);
    Host first = hosts.all().getFirst();
    first.run(page.next("tar"));
    first.run(page.next("prepare"));
    first.run("cp -a /opt/milena-%s /mnt/".formatted(release.version()));
    for (Host other : hosts.all().subList(1, hosts.all().size())) {
      other.run("cp -a /mnt/milena-%s /opt/".formatted(release.version()));
    }
  }

  /** Installs the previous release in the layout of its own pages. */
  private void install(Hosts hosts, String version, String storeEndpoint) throws Exception {
    Host first = hosts.all().getFirst();
    for (Host host : hosts.all()) {
      host.run(
          """
          ln -s milena-%s /opt/milena
          ln -s /opt/milena/bin/milena /usr/local/bin/
          useradd --system --user-group --home-dir /var/lib/milena --shell /usr/sbin/nologin milena
          """
              .formatted(version));
    }
    first.run("milena certs init --export /etc/milena/ca && cp -r /etc/milena/ca /mnt/");
    Files.write(shared.resolve("environment"), UpgradeLoad.NODE_VARIABLES);
    Files.writeString(
        shared.resolve("settings"),
        """
        milena.tier { url = "s3://%s/milena", endpoint = "%s", all-topics = true }
        %s
        """
            .formatted(
                S3Server.BUCKET, storeEndpoint, String.join("\n", UpgradeLoad.NODE_SETTINGS)));
    for (Host host : hosts.all()) {
      host.run(
          """
          mkdir -p /etc/milena && cp -r /mnt/ca /etc/milena/ && cd /etc/milena
          cat /opt/milena/config/three-nodes.conf /mnt/settings > milena.conf
          printf '%%s\\n' 'node.id = %d' 'advertised.listeners = "SASL_SSL://%s:9092"' > node.conf
          cp /mnt/environment .
          chgrp -R milena . && chmod -R g+rX .
          cp /opt/milena/deploy/systemd/milena.service /etc/systemd/system/
          systemctl enable --now milena
          """
              .formatted(hosts.all().indexOf(host) + 1, host.name()));
    }
    hosts.runOnEach(
        "curl -fsk --retry 30 --retry-delay 2 --retry-all-errors"
            + " https://localhost:8080/health/ready");
    first.run(
        """
        milena profiles create production --bootstrap a.example:9092,b.example:9092 \\
          --command-config /etc/milena/ca/client.properties
        milena profiles use production
        """);
  }

  /** Returns the administrator's settings for clients outside the hosts. */
  private Path credentials() throws Exception {
    Path file = shared.resolve("ca/client.properties");
    return Files.writeString(
        file, Files.readString(file).replace("/etc/milena/ca", file.getParent().toString()));
  }

  /** Runs steps 1 to 3 on each host, and returns the page's remaining commands. */
  private static PageCommands moveTo(
      ReleaseArchive release, Hosts hosts, UpgradeLoad load, String name) throws Exception {
    PageCommands page = pageFor(release);
    List<String> steps = new ArrayList<>(List.of(page.next("tar")));
    page.skip("prepare"); // Unpacking the archive again keeps the cache of prepare() valid.
    Stream.of("stop", "ln", "start", "/health/ready").map(page::next).forEach(steps::add);
    for (Host host : hosts.all()) {
      host.run("cp /var/log/milena.log '/var/log/before %s.log'".formatted(name));
      for (String step : steps) {
        host.run(step);
      }
      assertThat(host.run("cat /proc/$(cat /run/milena.pid)/cmdline"))
          .startsWith("/opt/milena-" + release.version() + "/")
          .contains("-XX:AOTCache=");
      if (host == hosts.all().getFirst()) {
        load.verifyAfter(name + " of the first node");
        if (name.equals("upgrade")) {
          assertThat(host.run("! milena features --upgrade milena.formats.version 2>&1"))
              .contains("some nodes run an older release");
        }
      }
    }
    load.verifyAfter(name);
    Host first = hosts.all().getFirst();
    assertThat(first.run("milena tier --back-up")).doesNotContain("not backed up");
    first.run("milena link status");
    hosts.runOnEach("! grep ERROR /var/log/*.log");
    return page;
  }
}
