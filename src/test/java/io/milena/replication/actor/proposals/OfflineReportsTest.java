package io.milena.replication.actor.proposals;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.actor.TestReplicas;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.liveness.PeerLinks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests that no report about a replica is dropped. */
class OfflineReportsTest implements MetadataService {

  private static final Uuid TOPIC = new Uuid(5, 5);
  private static final MetadataReply.Done SUCCESS = new MetadataReply.Done(Errors.NONE, "");

  private record Request(MetadataCommand<?> command, CompletableFuture<MetadataReply> response) {}

  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private final OfflineReports reports =
      LogReports.create(
              1,
              new IsrProposalContext(this, () -> 1, Duration.ZERO, new PeerLinks(Duration.ZERO)),
              Clock.system(),
              Runnable::run)
          .usable();

  @Test
  void replicaThatIsAddedWhileItsReportIsInFlightIsReportedAgain() {
    ReplicaHandle replica = replica(0);
    reports.add(replica);
    CompletionStage<Void> allReported = reports.begin();
    reports.add(replica);

    requests.getFirst().response().complete(SUCCESS);

    assertThat(requests).extracting(Request::command).containsExactly(reportOf(0), reportOf(0));
    assertThat(allReported).isNotDone();
    requests.getLast().response().complete(SUCCESS);
    assertThat(allReported).isCompleted();
  }

  @Test
  void replicasOfFailedRequestAreIncludedInTheNext() {
    reports.add(replica(0));
    CompletionStage<Void> allReported = reports.begin();

    synchronized (reports) { // This keeps the delayed retry from sending a request of its own.
      requests.getFirst().response().completeExceptionally(new TimeoutException());
      reports.add(replica(1));
    }

    assertThat(requests).extracting(Request::command).containsExactly(reportOf(0), reportOf(0, 1));
    assertThat(allReported).isNotDone();
  }

  private static ReplicaHandle replica(int partition) {
    return TestReplicas.handle(new TopicPartition("t", partition), TOPIC);
  }

  private static MetadataCommand.ReportUsable reportOf(Integer... partitions) {
    return new MetadataCommand.ReportUsable(
        1, 1, List.of(new TopicPartitions(TOPIC, List.of(partitions))));
  }

  @Override
  @SuppressWarnings("unchecked")
  public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
    Request request = new Request(command, new CompletableFuture<>());
    requests.add(request);
    return (CompletionStage<R>) request.response();
  }

  @Override
  public MetadataImage image() {
    return MetadataImage.EMPTY;
  }

  @Override
  public void subscribe(MetadataListener listener) {
    throw new UnsupportedOperationException();
  }
}
