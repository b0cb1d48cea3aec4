package io.milena;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/**
 * The JVM options of nodes in tests. Tests start about a hundred short-lived nodes; with a class
 * data archive and without the optimizing compiler, a start takes a quarter of the CPU time.
 */
public final class NodeJvm {
  private static final Path TARGET = Path.of("target").toAbsolutePath();
  private static final Path ARCHIVE = TARGET.resolve("test-nodes.jsa");

  /** {@code -Pfaults} sets this to 4, so that it measures nodes as they run in production. */
  static final String COMPILER =
      "-XX:TieredStopAtLevel=" + Integer.getInteger("milena.nodes.compiler", 1);

  private static boolean isArchived;

  private NodeJvm() {}

  /** Returns the class path of a build directory, as {@code bin/milena} uses it. */
  static String classPath(Path target) throws IOException {
    try (var jars = Files.newDirectoryStream(target, "milena-*.jar")) {
      return jars.iterator().next() + File.pathSeparator + target.resolve("lib/*");
    }
  }

  /**
   * Returns the JVM flags for the class path of this build. The first call runs a node to create
   * the archive.
   */
  public static synchronized List<String> flags() throws IOException {
    if (!isArchived) {
      archive();
      isArchived = true;
    }
    return List.of(COMPILER, "-XX:SharedArchiveFile=" + ARCHIVE);
  }

  private static void archive() throws IOException {
    Path data = Files.createTempDirectory("milena-archive");
    try (NodeProcess node =
        new NodeProcess(
            data,
            NodeProcess.Location.onLoopback(),
            data.resolve("output"),
            List.of("milena.secure=true"))) {
      node.launch(List.of(COMPILER, "-XX:ArchiveClassesAtExit=" + ARCHIVE));
      node.awaitReady();
      try (Admin admin = ClientAccess.administrator(node.bootstrap(), data).admin()) {
        admin.createTopics(List.of(new NewTopic("used", 1, (short) 1))).all().get();
        admin
            .alterConsumerGroupOffsets(
                "used", Map.of(new TopicPartition("used", 0), new OffsetAndMetadata(0)))
            .all()
            .get();
      }
      node.terminate();
    } catch (Exception failure) {
      throw new IOException("the node whose classes are to be archived has failed", failure);
    } finally {
      Utils.delete(data.toFile());
    }
  }
}
