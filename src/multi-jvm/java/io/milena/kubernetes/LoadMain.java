package io.milena.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.faults.CommittedReader;
import io.milena.faults.TransactionalFeed;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;

/**
 * Writes and reads transactions in the cluster's network, where the DNS names of the pods resolve.
 * {@link Load} sends it one command per line. It responds with one line, or exits if a check fails.
 */
final class LoadMain {

  private static final int PARTITIONS = 3;
  private static final Duration PAUSE = Duration.ofMillis(500);

  private final ClientAccess access;
  private final List<TopicPartition> partitions;
  private final TransactionalFeed feed;
  private final CommittedReader liveReader;

  private LoadMain(ClientAccess access, String topic) throws Exception {
    this.access = access;
    try (Admin admin = access.admin()) {
      admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 3))).all().get();
    } catch (ExecutionException failure) {
      // The client retries a request that has timed out, which may have created the topic.
      if (!(failure.getCause() instanceof TopicExistsException)) {
        throw failure;
      }
    }
    partitions = partitionsOf(topic);
    feed = new TransactionalFeed(access, topic, PARTITIONS, PAUSE);
    liveReader = new CommittedReader(access, partitions);
  }

  /**
   * The arguments are the bootstrap address, the directory of client.properties, and a new topic.
   */
  public static void main(String[] arguments) throws Exception {
    PrintStream responses = System.out;
    System.setOut(System.err);
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
      failure.printStackTrace();
      System.exit(1);
    });
    LoadMain load =
        new LoadMain(ClientAccess.administrator(arguments[0], Path.of(arguments[1])), arguments[2]);
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      String[] words = line.split(" ");
      responses.println(
          switch (words[0]) {
            case "await" -> load.awaitCommits();
            case "verify" -> String.join(" ", load.stopAndVerify());
            case "read" -> String.join(" ", load.read(words[1]));
            default -> throw new IllegalArgumentException(line);
          });
    }
    System.exit(0);
  }

  private static List<TopicPartition> partitionsOf(String topic) {
    return IntStream.range(0, PARTITIONS).mapToObj(i -> new TopicPartition(topic, i)).toList();
  }

  private int awaitCommits() {
    int target = feed.committedCount() + 5;
    return KubernetesCluster.await("further commits")
        .until(feed::committedCount, count -> count >= target);
  }

  private List<String> stopAndVerify() throws Exception {
    awaitCommits();
    feed.close();
    System.out.printf(
        "%d transactions were committed, with a longest pause of %d ms%n",
        feed.committedCount(), feed.longestGap().toMillis());
    List<String> records = new ArrayList<>();
    try (liveReader;
        CommittedReader lateReader = new CommittedReader(access, partitions)) {
      for (TopicPartition partition : partitions) {
        List<String> values = readToEnd(lateReader, partition);
        assertThat(feed.violations(partition.toString(), values)).isEmpty();
        assertThat(values)
            .as("each transaction is in all partitions or none")
            .isEqualTo(lateReader.values(partitions.getFirst()));
        assertThat(readToEnd(liveReader, partition))
            .as("the records that were read during the test")
            .isEqualTo(values);
        values.forEach(value -> records.add(partition.partition() + "/" + value));
      }
    }
    return records;
  }

  private List<String> read(String topic) throws Exception {
    List<String> values = new ArrayList<>();
    try (CommittedReader reader = new CommittedReader(access, partitionsOf(topic))) {
      for (TopicPartition partition : partitionsOf(topic)) {
        values.addAll(readToEnd(reader, partition));
      }
    }
    return values;
  }

  private List<String> readToEnd(CommittedReader reader, TopicPartition partition)
      throws Exception {
    try (Admin admin = access.admin()) {
      long end =
          admin
              .listOffsets(Map.of(partition, OffsetSpec.latest()))
              .partitionResult(partition)
              .get()
              .offset();
      KubernetesCluster.await("the end of " + partition).until(() -> reader.isAt(partition, end));
    }
    assertThat(reader.violations()).isEmpty();
    return reader.values(partition);
  }
}
