package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.scrub.ScrubApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.replication.actor.scrub.Losses;
import io.milena.storage.scrub.LossAcceptance.Accepted;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.RetriableException;

/** Shows or accepts the losses of a partition or a topic, for {@code scrub --accept-loss}. */
final class LossReview {

  private static final Duration PAUSE = Duration.ofMillis(500);

  /** How long a leader may take to rewrite segments, and its followers to copy them. */
  private static final Duration WORK_TIMEOUT = Duration.ofMinutes(10);

  /** An attempt that is repeated after an {@link IOException}. */
  private interface Attempt<T> {
    T run() throws IOException;
  }

  private final String name;
  private final String topic;
  private final List<TopicPartition> partitions;
  private final Admin admin;
  private final Connection connection;
  private final Output output;
  private final ArrayNode json = Output.array();
  private final List<String> lines = new ArrayList<>();

  /** The replicas of the topic's partitions, which are read again before each retry. */
  private List<TopicPartitionInfo> described;

  /**
   * @param name a partition such as {@code orders-2}, or else a topic
   */
  LossReview(String name, Admin admin, Connection connection, Output output) {
    TopicPartition named = LogFiles.partitionOf(name);
    this.name = name;
    this.topic = named == null ? name : named.topic();
    this.admin = admin;
    this.connection = connection;
    this.output = output;
    this.described = describe();
    this.partitions =
        described.stream()
            .map(each -> new TopicPartition(topic, each.partition()))
            .filter(each -> named == null || each.equals(named))
            .toList();
    if (partitions.isEmpty()) {
      throw new CliException(ExitCode.NOT_FOUND, "there is no partition " + name);
    }
  }

  /** Prints the losses of the leaders, and returns the exit code. */
  int show() throws InterruptedException {
    for (TopicPartition partition : partitions) {
      for (Losses.Loss loss : reviewOnLeader(partition, false).found()) {
        addRange(partition, loss.firstOffset(), loss.nextOffset()).put("cause", loss.description());
        lines.add(
            "%s cannot read offsets %d to %d: %s"
                .formatted(
                    partition, loss.firstOffset(), loss.nextOffset() - 1, loss.description()));
      }
    }
    lines.add(
        json.isEmpty()
            ? noLoss()
            : "Add --execute to give up the records that no replica has. A transaction whose marker"
                + " may be among them is then aborted in this partition. In an internal topic,"
                + " groups, transactions and queues return to their preceding state.");
    output.either(String.join("\n", lines), json);
    return json.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
  }

  /** Accepts the losses on the leaders, waits for the other replicas, and returns the exit code. */
  int accept() throws InterruptedException {
    try {
      for (TopicPartition partition : partitions) {
        report(partition, reviewOnLeader(partition, true));
      }
      if (lines.isEmpty()) {
        lines.add(noLoss());
      }
    } finally {
      // The accepted losses are reported even if a later partition fails.
      if (!lines.isEmpty()) {
        output.either(String.join("\n", lines), json);
      }
    }
    for (TopicPartition partition : partitions) {
      var _ = retry(partition, WORK_TIMEOUT, () -> requireRepaired(partition));
    }
    return ExitCode.OK;
  }

  private void report(TopicPartition partition, Losses.Report report) {
    for (Accepted each : report.accepted()) {
      ArrayNode aborted =
          addRange(partition, each.firstOffset(), each.nextOffset())
              .putArray("abortedTransactions");
      lines.add(
          "%s has given up offsets %d to %d."
              .formatted(partition, each.firstOffset(), each.nextOffset() - 1));
      for (long offset : each.abortedOffsets()) {
        aborted.add(offset);
        lines.add(
            "The transaction from offset %d on is aborted in this partition. If it was committed in others, read its records with --isolation read_uncommitted, and produce them again."
                .formatted(offset));
      }
    }
    if (report.accepted().isEmpty() && !report.found().isEmpty()) {
      lines.add(partition + " has given up no offsets.");
    }
  }

  private ObjectNode addRange(TopicPartition partition, long firstOffset, long nextOffset) {
    return json.addObject()
        .put("partition", partition.partition())
        .put("from", firstOffset)
        .put("to", nextOffset - 1);
  }

  private String noLoss() {
    return name + " has no known loss. 'bin/milena scrub --start --wait' verifies its records.";
  }

  private Losses.Report reviewOnLeader(TopicPartition partition, boolean accepts)
      throws InterruptedException {
    return retry(
        partition, connection.timeout(), () -> review(partition, leader(partition), accepts));
  }

  /**
   * Makes each running replica repeat its repairs, which now find a valid copy. The leader goes
   * first, because the others copy from it.
   */
  private boolean requireRepaired(TopicPartition partition) throws IOException {
    List<Node> nodes = new ArrayList<>(List.of(leader(partition)));
    described.get(partition.partition()).replicas().stream()
        .filter(node -> !node.isEmpty() && !nodes.contains(node))
        .forEach(nodes::add);
    for (Node node : nodes) {
      if (!review(partition, node, false).found().isEmpty()) {
        throw new IOException("the replica on node " + node.id() + " is not repaired yet");
      }
    }
    return true;
  }

  /** Returns the partitions of the topic, in the order of their numbers. */
  private List<TopicPartitionInfo> describe() {
    return Failures.await(
            admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
            "describe topic '" + topic + "'")
        .partitions();
  }

  private Node leader(TopicPartition partition) throws IOException {
    Node leader = described.get(partition.partition()).leader();
    if (leader == null || leader.isEmpty()) {
      throw new IOException("it has no leader, for which 'bin/milena cluster' shows the remedy");
    }
    return leader;
  }

  private Losses.Report review(TopicPartition partition, Node node, boolean accepts)
      throws IOException {
    Losses.Report report =
        ScrubApi.RPC
            .call(
                connection.privateClient(),
                new InetSocketAddress(node.host(), node.port()),
                new ScrubApi.Request(false, partition, accepts),
                (int) (accepts ? WORK_TIMEOUT : connection.timeout()).toMillis())
            .losses();
    if (report == null) {
      throw new CliException(
          ExitCode.FAILURE, "node " + node.id() + " cannot accept losses: upgrade it first");
    }
    return report;
  }

  private <T> T retry(TopicPartition partition, Duration timeout, Attempt<T> attempt)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        return attempt.run();
      } catch (IOException | RetriableException failure) {
        if (System.nanoTime() - startNanos > timeout.toNanos()) {
          throw new CliException(
              ExitCode.FAILURE,
              "%s is not ready: %s. Then repeat this command"
                  .formatted(partition, failure.getMessage()),
              failure);
        }
      }
      Thread.sleep(PAUSE);
      described = describe();
    }
  }
}
