package io.milena.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.clients.ForeignClient;
import io.milena.node.Await;
import io.milena.tier.S3Server;
import io.milena.upgrade.ReleaseArchive;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Follows "Run a cluster" on three {@link Host}s, with the Linux archive in {@code target}. It
 * changes only the placeholders in the page's commands, except that it copies files through a
 * shared directory instead of with {@code scp}. It needs root.
 */
@Tag("installation")
@Isolated
@Timeout(1_200)
class InstallationIT {
  private static final String SETUP = "docs/operations/run-a-cluster.md";
  private static final String AS_ANA = " --command-config ana.properties";

  @TempDir Path shared;
  @AutoClose private Hosts machines;
  @AutoClose private S3Server store;
  private List<Host> hosts;

  /** The machine on which the page continues once the nodes run. */
  private Host first;

  @Test
  void threeMachinesBecomeSecuredCluster() throws Exception {
    String version = createHosts();
    String text = Files.readString(Path.of(SETUP));
    PageCommands page =
        new PageCommands(
            SETUP,
            text.substring(0, text.indexOf("## Clients behind NAT"))
                .replace("VERSION", version)
                .replace("BUCKET", S3Server.BUCKET)
                .replace("https://s3.example:9000", store.endpoint())
                .replace("=KEY_ID", "=" + S3Server.ACCESS_KEY)
                .replace("=SECRET_KEY", "=" + S3Server.SECRET_KEY));
    install(page);
    start(page);
    first.run(page.next("topics create"));
    assertThat(first.run("milena topics describe orders --all-configs"))
        .containsPattern("min.insync.replicas\\W+2");
    assertThat(first.run("milena topics list")).containsPattern("orders +6 +3\\s");
    first.run(page.next("tier --back-up"));
    monitor(page, codeBlock(text, "yaml"));
    check(page);
    addUser(page, codeBlock(text, "properties"));
    page.assertNoneRemaining();

    assertThat(
            first.run("milena consume orders --group billing --offset earliest --count 2" + AS_ANA))
        .contains("from Java", "from kcat");
    assertThat(first.run("milena tier --back-up")).doesNotContain("not backed up");
    explainsMistakes(hosts.getLast());
  }

  /** Creates the hosts, with the archive in their current directory, and returns its version. */
  private String createHosts() throws Exception {
    ReleaseArchive archive = ReleaseArchive.thisBuild();
    ForeignClient.run("sh", "-c", "cp \"$(command -v prometheus)\" " + shared);
    machines = new Hosts(shared);
    machines.start(archive);
    store = new S3Server(S3Server.Kind.MINIO, machines.outsideIp());
    hosts = machines.all();
    first = hosts.getFirst();
    return archive.version();
  }

  private void install(PageCommands page) throws Exception {
    for (String fragment : List.of("tar", "ln", "/usr/local/bin", "useradd")) {
      machines.runOnEach(page.next(fragment));
    }
    // The other nodes show that the caches are optional.
    first.run("MILENA_OPTS=-XX:TieredStopAtLevel=1 " + page.next("prepare"));
    for (String fragment : List.of("certs init", "sed", "tier", "endpoint", "install", "AWS")) {
      first.run(page.next(fragment));
    }
    // The nodes share this machine.
    first.run(
        "printf '%s\\n' MILENA_HEAP=512m MILENA_OPTS=-XX:TieredStopAtLevel=1 >>"
            + " /etc/milena/environment");
    first.run("cp -r --preserve=mode /etc/milena /mnt/etc-milena");
    for (Host other : hosts.subList(1, hosts.size())) {
      page.skip("scp -rp /etc/milena " + other.name() + ":/etc/");
      other.run("cp -r --preserve=mode /mnt/etc-milena /etc/milena");
    }
  }

  private void start(PageCommands page) throws Exception {
    String ownSettings = page.next("node.id = 1");
    for (Host host : hosts) {
      host.run(
          ownSettings
              .replace("node.id = 1", "node.id = " + (hosts.indexOf(host) + 1))
              .replace(first.name(), host.name()));
    }
    for (String fragment : List.of("chgrp", "milena.service", "daemon-reload", "enable --now")) {
      machines.runOnEach(page.next(fragment));
    }
    String awaitReadiness = page.next("/health/ready");
    for (Host host : hosts) {
      assertThat(host.run(awaitReadiness)).startsWith("ready");
    }
    first.run(page.next("profiles create"));
    first.run(page.next("profiles use"));
    assertThat(first.run(page.next("milena cluster")))
        .containsPattern(
            "(?s)1 +a.example:9092 .*live.*2 +b.example:9092 .*live.*3 +c.example:9092 .*live");
    for (Host host : hosts) {
      assertThat(host.run("stat -c %U /proc/$(cat /run/milena.pid)")).isEqualTo("milena\n");
      String console = "https://%s:8080/console/".formatted(host.name());
      Await.await("the banner").until(() -> log(host).contains("Console: "));
      assertThat(log(host))
          .contains("Kafka  %s:9092".formatted(host.name()), "Console: " + console)
          .doesNotContain("0:0:0:0", "127.0.0.1:9092", "join addresses", "ERROR");
      first.run("curl -fsS --cacert /etc/milena/ca/ca.pem " + console);
    }
  }

  private void monitor(PageCommands page, String settings) throws Exception {
    for (String fragment : List.of("mkdir", "users create", "acls add", "alerts.yaml")) {
      first.run(page.next(fragment));
    }
    Files.writeString(
        shared.resolve("prometheus.yml"), "global: {scrape_interval: 5s}\n" + settings);
    first.run(
        "cd prometheus; cp /mnt/prometheus.yml .; /mnt/prometheus --config.file=prometheus.yml"
            + " --storage.tsdb.path=data > /var/log/prometheus.log 2>&1 & echo $! > pid");
    String api =
        "curl -fs --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:9090/api/v1/";
    Await.await("Prometheus has scraped all nodes")
        .until(
            () -> first.run(api + "query -d 'query=sum(up{job=\"milena\"})'").contains(",\"3\"]"));
    assertThat(first.run(api + "rules")).contains("MilenaUnderReplicated");
    first.run("kill $(cat prometheus/pid)");
  }

  /** The file limit of this machine may be lower than that of the unit file. */
  private void check(PageCommands page) throws Exception {
    String report = first.run(page.next("check --load") + " --duration 5s || true");
    assertThat(report).containsPattern("(?m)^(passed|FAILED: [1-3] problems? found)$");
    assertThat(report.lines().filter(line -> line.matches("(warning|critical): .*")))
        .allMatch(line -> line.endsWith("has a low limit of open files"));
  }

  private void addUser(PageCommands page, String settings) throws Exception {
    first.run("echo PASSWORD | " + page.next("users create"));
    first.run(page.next("acls add"));
    Files.writeString(shared.resolve("ana.properties"), settings);
    first.run("cp /mnt/ana.properties /var/lib/milena/security/trusted.pem .");
    first.run("echo from Java | milena produce orders" + AS_ANA);
    first.run(
        "echo from kcat | kcat -P -b b.example:9092 -t orders -X security.protocol=SASL_SSL -X"
            + " ssl.ca.location=trusted.pem -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=ana -X"
            + " sasl.password=PASSWORD");
    assertThat(first.run("! echo x | milena produce other" + AS_ANA)).contains("not authorized");
    assertThat(
            first.run(
                "curl -s -o /dev/null -w '%{http_code}' --cacert trusted.pem"
                    + " https://c.example:8080/topics"))
        .isEqualTo("401");
  }

  private static void explainsMistakes(Host host) throws Exception {
    host.run("systemctl stop milena; chmod g-r /etc/milena/ca/ca.key");
    assertThat(failedStart(host))
        .contains("permission denied for /etc/milena/ca/ca.key", "the user milena")
        .doesNotContain("certs init");
    host.run("sed -i s/SASL_SSL:/PLAINTEXT:/ /etc/milena/*.conf");
    assertThat(failedStart(host))
        .contains(
            " listeners comes from /etc/milena/milena.conf:",
            "advertised.listeners comes from /etc/milena/node.conf:2");
  }

  /** Starts a node that exits with the status after which systemd does not restart it. */
  private static String failedStart(Host host) throws Exception {
    host.run("systemctl start milena; until [[ -s /run/milena.status ]]; do sleep 0.2; done");
    assertThat(host.run("cat /run/milena.status")).as(log(host)).isEqualTo("2\n");
    return log(host);
  }

  private static String log(Host host) throws Exception {
    return host.run("cat /var/log/milena.log");
  }

  private static String codeBlock(String page, String language) {
    int start = page.indexOf('\n', page.indexOf("```" + language)) + 1;
    return page.substring(start, page.indexOf("```", start)).stripIndent();
  }
}
