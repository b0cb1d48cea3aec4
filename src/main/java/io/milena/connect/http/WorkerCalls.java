package io.milena.connect.http;

import static io.milena.connect.pipeline.WorkerGroup.CONNECTOR_STATUS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.common.budget.SharedBudget;
import io.milena.common.notation.NewRecord;
import io.milena.common.notation.StartOffset;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerResponse;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.HttpNode;
import io.milena.http.KafkaApis;
import io.milena.http.PartitionOffsets;
import io.milena.http.port.HttpServices;
import io.milena.http.produce.ProduceResult;
import io.milena.http.produce.RecordProducer;
import io.milena.http.records.Tails;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;

/**
 * Reads the reports of, and sends requests to, the workers of a request's {@code group}, as the
 * client's principal.
 */
final class WorkerCalls {

  /** The response timeout, which is shorter than the default idle timeout of a connection. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(70);

  private static final Duration POLL_PAUSE = Duration.ofMillis(200);
  private static final int WAITING_MAX = 16;

  private final HttpNode node;
  private final Tails tails;
  private final RecordProducer producer;
  private final KafkaApis ownApis;
  private final SharedBudget waiting =
      new SharedBudget(WAITING_MAX, "requests that wait for Connect workers");

  WorkerCalls(HttpServices http) {
    node = http.node();
    tails = http.records().tails();
    producer = http.producer();
    ownApis = http.apis();
  }

  private static WorkerGroup group(Exchange exchange) {
    return new WorkerGroup(exchange.query("group").orElse(WorkerGroup.DEFAULT));
  }

  CompletionStage<Overview> overview(Exchange exchange) {
    return overview(exchange.apis(), group(exchange));
  }

  CompletionStage<Overview> overview(KafkaApis apis, WorkerGroup group) {
    TopicPartition reports = group.reports();
    apis.client().require(AclOperation.READ, ResourceType.TOPIC, reports.topic());
    TopicImage topic = node.metadata().image().topic(reports.topic());
    if (topic == null) {
      return CompletableFuture.completedFuture(Overview.of(List.of()));
    }
    StartOffset since =
        new StartOffset.AtTime(node.clock().wallClockMs() - WorkerReport.LIFETIME.toMillis());
    return new PartitionOffsets(apis)
        .at(List.of(reports), since, false)
        .thenCompose(offsets ->
            tails.read(
                apis,
                topic,
                reports.partition(),
                offsets.getOrDefault(reports, Long.MAX_VALUE),
                record -> Messages.read(Utils.toNullableArray(record.value()), WorkerReport.class)))
        .thenApply(tail -> Overview.of(tail.found()))
        .thenCompose(overview ->
            overview.workers().isEmpty()
                ? withoutWorkers(group)
                : CompletableFuture.completedFuture(overview));
  }

  /**
   * Finds a group's pipelines in Connect's status topic, because reports expire. The node reads it
   * with its own permissions: it returns only the names, which the reports would have shown.
   */
  private CompletionStage<Overview> withoutWorkers(WorkerGroup group) {
    MetadataImage image = node.metadata().image();
    TopicImage topic = image.topic(group.statusTopic());
    Set<String> names = new ConcurrentSkipListSet<>();
    CompletionStage<?> all = CompletableFuture.completedFuture(null);
    if (topic != null && PipelineDiagnosis.ownerOf(topic.name(), image).isPresent()) {
      for (int partition : IntStream.range(0, topic.partitions().size()).toArray()) {
        all = all.thenCompose(_ -> readNames(topic, partition, 0, names));
      }
    }
    return all.thenApply(_ -> Overview.withoutWorkers(group, names));
  }

  private CompletionStage<Boolean> readNames(
      TopicImage topic, int partition, long from, Set<String> names) {
    return tails
        .read(
            ownApis,
            topic,
            partition,
            from,
            record ->
                Optional.ofNullable(record.key())
                    .map(Utils::utf8)
                    .filter(key -> key.startsWith(CONNECTOR_STATUS))
                    .map(key ->
                        Map.entry(key.substring(CONNECTOR_STATUS.length()), record.hasValue())))
        .thenCompose(tail -> {
          for (Map.Entry<String, Boolean> status : tail.found()) {
            var _ = status.getValue() ? names.add(status.getKey()) : names.remove(status.getKey());
          }
          return tail.next() > from
              ? readNames(topic, partition, tail.next(), names)
              : CompletableFuture.completedFuture(true);
        });
  }

  /**
   * Sends a request. Fails with the worker's error, 409 if there is no worker, or 504 on timeout.
   */
  CompletionStage<WorkerResponse> call(Exchange exchange, WorkerRequest request) {
    String requests = group(exchange).requests().topic();
    exchange.client().require(AclOperation.WRITE, ResourceType.TOPIC, requests);
    exchange.client().require(AclOperation.READ, ResourceType.TOPIC, requests);
    CompletionStage<Overview> overview = overview(exchange);
    String tenant = exchange.client().tenant();
    waiting.acquire(tenant, 1, HttpFailure::overBudget);
    return overview
        .thenCompose(workers -> {
          TopicImage topic = node.metadata().image().topic(requests);
          if (topic == null || workers.workerForRequests().isEmpty()) {
            throw new HttpFailure(409, 409, group(exchange).noWorkerMessage());
          }
          return new Call(exchange, topic, request).send(workers.workerForRequests().orElseThrow());
        })
        .whenComplete((_, _) -> waiting.release(tenant, 1));
  }

  private final class Call {

    private final Exchange exchange;
    private final TopicImage topic;
    private final WorkerRequest request;
    private final int partition;
    private final long deadlineNanos = node.clock().monotonicNanos() + RESPONSE_TIMEOUT.toNanos();

    Call(Exchange exchange, TopicImage topic, WorkerRequest request) {
      this.exchange = exchange;
      this.topic = topic;
      this.request = request;
      partition = group(exchange).requests().partition();
    }

    CompletionStage<WorkerResponse> send(String worker) {
      NewRecord record =
          new NewRecord(
              partition,
              null,
              UTF_8.encode(worker),
              ByteBuffer.wrap(Messages.bytes(request)),
              List.of());
      return producer
          .of(exchange)
          .produce(topic, List.of(record))
          .thenCompose(outcomes -> {
            ProduceResult sent = outcomes.getFirst();
            if (sent.error() != Errors.NONE) {
              throw HttpFailure.of(sent.error(), sent.message());
            }
            return await(sent.offset() + 1);
          });
    }

    private CompletionStage<WorkerResponse> await(long from) {
      if (node.clock().monotonicNanos() - deadlineNanos > 0) {
        throw new HttpFailure(
            504,
            504,
            "the worker did not respond within %d s, but may still process the request"
                .formatted(RESPONSE_TIMEOUT.toSeconds()));
      }
      CompletableFuture<Boolean> paused = new CompletableFuture<>();
      exchange.apis().after(POLL_PAUSE, () -> paused.complete(true));
      return paused
          .thenCompose(_ ->
              tails.read(
                  exchange.apis(),
                  topic,
                  partition,
                  from,
                  record ->
                      request.responseIn(
                          Utils.toNullableArray(record.key()),
                          Utils.toNullableArray(record.value()))))
          .thenCompose(tail ->
              tail.found().isEmpty()
                  ? await(tail.next())
                  : CompletableFuture.completedFuture(successful(tail.found().getFirst())));
    }
  }

  private static WorkerResponse successful(WorkerResponse response) {
    return switch (response.status()) {
      case 200 -> response;
      case 400, 404, 409, 503 ->
          throw new HttpFailure(response.status(), response.status(), response.errorMessage());
      default -> throw new HttpFailure(502, 502, response.errorMessage());
    };
  }
}
