package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.broker.scrub.ScrubApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.replication.actor.scrub.Losses;
import io.milena.storage.scrub.LossAcceptance.Accepted;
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

/** Shows or accepts the losses of one partition, for {@code scrub --accept-loss}. */
record LossReview(TopicPartition partition, Admin admin, Connection connection, Output output) {

  private static final Duration PAUSE = Duration.ofMillis(500);

  /** How long a leader may take to rewrite segments, and its followers to copy them. */
  private static final Duration WORK_TIMEOUT = Duration.ofMinutes(10);

  /** An attempt that is repeated after an {@link IOException}. */
  private interface Attempt<T> {
    T run() throws IOException;
  }

  /** Prints the losses of the leader, and returns the exit code. */
  int show() throws InterruptedException {
    List<Losses.Loss> found =
        retry(connection.timeout(), () -> review(leader(describe()), false)).found();
    ArrayNode json = Output.array();
    List<String> lines = new ArrayList<>();
    for (Losses.Loss loss : found) {
      json.addObject()
          .put("from", loss.firstOffset())
          .put("to", loss.nextOffset() - 1)
          .put("cause", loss.description());
      lines.add(
          "%s cannot read offsets %d to %d: %s"
              .formatted(partition, loss.firstOffset(), loss.nextOffset() - 1, loss.description()));
    }
    lines.add(
        found.isEmpty()
            ? noLoss()
            : "Add --execute to give up the records that no replica has. A transaction whose marker"
                + " may be among them is then aborted in this partition. In an internal topic,"
                + " groups, transactions and queues return to their preceding state.");
    output.either(String.join("\n", lines), json);
    return found.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
  }

  /** Accepts the losses on the leader, waits for the other replicas, and returns the exit code. */
  int accept() throws InterruptedException {
    Losses.Report report = retry(connection.timeout(), () -> review(leader(describe()), true));
    ArrayNode json = Output.array();
    List<String> lines = new ArrayList<>();
    for (Accepted each : report.accepted()) {
      ArrayNode aborted =
          json.addObject()
              .put("from", each.firstOffset())
              .put("to", each.nextOffset() - 1)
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
    if (lines.isEmpty()) {
      lines.add(report.found().isEmpty() ? noLoss() : partition + " has given up no offsets.");
    }
    output.either(String.join("\n", lines), json);
    var _ = retry(WORK_TIMEOUT, this::requireRepaired);
    return ExitCode.OK;
  }

  private String noLoss() {
    return partition
        + " has no known loss. 'bin/milena scrub --start --wait' verifies its records.";
  }

  /**
   * Makes each running replica repeat its repairs, which now find a valid copy. The leader goes
   * first, because the others copy from it.
   */
  private boolean requireRepaired() throws IOException {
    TopicPartitionInfo state = describe();
    List<Node> nodes = new ArrayList<>(List.of(leader(state)));
    state.replicas().stream()
        .filter(node -> !node.isEmpty() && !nodes.contains(node))
        .forEach(nodes::add);
    for (Node node : nodes) {
      if (!review(node, false).found().isEmpty()) {
        throw new IOException("the replica on node " + node.id() + " is not repaired yet");
      }
    }
    return true;
  }

  private TopicPartitionInfo describe() {
    String topic = partition.topic();
    return Failures.await(
            admin.describeTopics(List.of(topic)).topicNameValues().get(topic),
            "describe topic '" + topic + "'")
        .partitions()
        .stream()
        .filter(each -> each.partition() == partition.partition())
        .findFirst()
        .orElseThrow(
            () -> new CliException(ExitCode.NOT_FOUND, "there is no partition " + partition));
  }

  private static Node leader(TopicPartitionInfo state) throws IOException {
    Node leader = state.leader();
    if (leader == null || leader.isEmpty()) {
      throw new IOException("it has no leader, for which 'bin/milena cluster' shows the remedy");
    }
    return leader;
  }

  private Losses.Report review(Node node, boolean accepts) throws IOException {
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

  private <T> T retry(Duration timeout, Attempt<T> attempt) throws InterruptedException {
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
    }
  }
}
