package io.milena.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.disks.FaultyDisk.Operation;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Errors of the operating system stay with their partition, and are recognized in any locale. */
@Tag("whole-list")
@Timeout(300)
@Isolated
class DiskErrorsIT {

  @TempDir Path directory;

  private static TopicClient topic(NodeProcess node, String name) throws Exception {
    return new TopicClient(
        ClientAccess.open(node.bootstrap()),
        new NewTopic(name, 1, (short) 1).configs(Map.of("durability", "fsync")));
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "FLUSH"})
  void anIoErrorTakesOnlyItsPartitionOfflineAndAcknowledgesNothing(Operation operation)
      throws Exception {
    FaultyDisk disk = new FaultyDisk(directory);
    try (NodeProcess node = disk.startNode(List.of());
        TopicClient healthy = topic(node, "healthy");
        TopicClient broken = topic(node, "broken")) {
      broken.roundTrip();

      disk.fail(operation, "broken", FaultyDisk.EIO);
      Future<?> sent = broken.send(0, "retried");
      Await.until(() -> node.output().contains("broken-0 goes offline"), "the failure is logged");
      healthy.roundTrip();
      assertThat(sent).isNotDone();

      disk.repair();
      node.terminate();
      node.start();
      sent.get(60, TimeUnit.SECONDS);
      assertThat(broken.receive(1).get()).containsExactly("retried");
    }
  }

  @Test
  void aReadThatFailsWithAnIoErrorSucceedsWhenItIsRetried() throws Exception {
    FaultyDisk disk = new FaultyDisk(directory);
    try (NodeProcess node = disk.startNode(List.of());
        TopicClient healthy = topic(node, "healthy");
        TopicClient broken = topic(node, "broken")) {
      broken.send(0, "stored").get();

      disk.fail(Operation.READ, "broken", FaultyDisk.EIO);
      Future<List<String>> received = broken.receive(1);
      Await.until(() -> node.output().contains("Failed to read broken-0"), "the failure is logged");
      healthy.roundTrip();
      Await.until(
          () -> {
            var output = new StringWriter();
            var _ = Commands.run(output, "cluster", "--bootstrap", node.bootstrap());
            return output.toString().contains("broken-0");
          },
          "the diagnostics name the partition");

      disk.repair();
      assertThat(received.get()).containsExactly("stored");
    }
  }

  /** The Egyptian locale also has its own digits. */
  @ParameterizedTest
  @CsvSource({"de_DE, UTF-8", "de_DE, ISO-8859-1", "tr_TR, UTF-8", "ar_EG, UTF-8"})
  void aFullDiskAndACrashedNodeAreRecognizedInAnyLocale(String name, String charset)
      throws Exception {
    assumeTrue(
        Files.exists(Path.of("/usr/share/i18n/locales", name))
            && Files.exists(Path.of("/usr/share/locale/de/LC_MESSAGES/libc.mo")),
        "needs the packages locales and libc-l10n");
    String locale = name + "." + charset;
    FaultyDisk.run("localedef", "-i", name, "-f", charset, directory.resolve(locale).toString());
    List<String> environment = List.of("LOCPATH=" + directory, "LC_ALL=" + locale, "LANGUAGE=");
    // Only the rejected connection can reveal the crash within the time that the test waits.
    String timeout = "milena.cluster.session.timeout=5m";
    FaultyDisk disk = new FaultyDisk(directory.resolve("1"));
    try (NodeProcess node = disk.startNode(environment, "node.id=1", timeout);
        TopicClient topic = topic(node, "INVOICES");
        Admin admin = ClientAccess.open(node.bootstrap()).admin()) {
      topic.roundTrip();
      assertThat(node.data())
          .isDirectoryRecursivelyContaining("glob:**/INVOICES-0/00000000000000000000.log");

      disk.fail(Operation.WRITE, "INVOICES", FaultyDisk.ENOSPC);
      Future<?> sent = topic.send(0, "retried");
      disk.awaitHits(1);
      disk.repair();
      sent.get(30, TimeUnit.SECONDS);
      assertThat(node.output()).doesNotContain("goes offline");

      try (NodeProcess other =
          new FaultyDisk(directory.resolve("2"))
              .startNode(
                  environment, "node.id=2", timeout, "milena.cluster.join=" + node.bootstrap())) {
        Await.until(() -> admin.describeCluster().nodes().get().size() == 2, "node 2 has joined");
        other.kill();
        Await.until(
            () -> admin.describeCluster().nodes().get().size() == 1,
            "node 2 is fenced because it has crashed");
      }
    }
  }
}
