package io.milena.broker.retention;

import io.milena.broker.monitor.Reader;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** Handles RETENTION, with which a node collects what it must know before it deletes anything. */
public final class RetentionApi extends RpcHandler<RetentionApi.Request, RetentionApi.Report> {

  public static final Rpc<Request, Report> RPC =
      Rpc.of(PrivateApiKeys.RETENTION, "RETENTION", AccessLevel.NODE, Request.class, Report.class);

  /**
   * The request.
   *
   * @param expiring the partitions that have records with timestamps before the cutoff
   * @param committed the partitions for which a group has committed an offset before the cutoff
   * @param cutoffMs when the retention period began, in milliseconds since the epoch
   */
  public record Request(List<Expiring> expiring, List<TopicPartition> committed, long cutoffMs) {}

  /** A partition of a topic, as opposed to an earlier topic with its name. */
  public record Expiring(Uuid topicId, TopicPartition partition) {}

  /**
   * The report of one node.
   *
   * @param covered the partitions that store readers, all of which this report has considered
   * @param readers the reader that is furthest behind in each expiring partition
   * @param written the offset below which the node's files show that the records of an expiring
   *     partition were appended before the cutoff
   * @param starts the log start offsets of the committed partitions that the node leads
   */
  public record Report(
      List<Covered> covered, List<Reader> readers, List<Offset> written, List<Offset> starts) {}

  /** A partition that a node has led in an epoch throughout its report. */
  public record Covered(TopicPartition partition, int leaderEpoch) {}

  /** An offset in a partition. */
  public record Offset(TopicPartition partition, long offset) {}

  private final Function<Request, CompletionStage<Report>> reports;

  public RetentionApi(Function<Request, CompletionStage<Report>> reports) {
    super(RPC);
    this.reports = reports;
  }

  @Override
  protected CompletionStage<Report> respond(ConnectionContext context, Request request) {
    return reports.apply(request);
  }
}
