package io.milena.connect.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.connect.cli.local.GroupOption;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Mixin;

/** The options that select a worker group, and a client for its workers. */
public final class Workers {

  @Mixin private GroupOption option = new GroupOption();
  @Mixin private Connection connection = new Connection();

  /** Returns a client for a command that has the options itself. */
  public static Workers of(GroupOption option, Connection connection) {
    Workers workers = new Workers();
    workers.option = option;
    workers.connection = connection;
    return workers;
  }

  Connection connection() {
    return connection;
  }

  /**
   * Creates a consumer with a short fetch wait, so that a pending fetch does not delay its next
   * request.
   */
  KafkaConsumer<byte[], byte[]> consumer() {
    return connection.consumer(
        Map.of(
            ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
            "100",
            ConsumerConfig.ISOLATION_LEVEL_CONFIG,
            "read_committed"));
  }

  /** Returns the group's status, or fails if no worker is running. */
  public Overview overview() {
    try (KafkaConsumer<byte[], byte[]> consumer = consumer()) {
      Overview overview = Overview.read(consumer, option.group(), System.currentTimeMillis());
      if (overview.workers().isEmpty()) {
        throw new CliException(ExitCode.UNREACHABLE, option.group().noWorkerMessage());
      }
      return overview;
    }
  }

  static PipelineStatus pipeline(Overview overview, String name) {
    return overview.pipelines().stream()
        .filter(each -> each.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new CliException(
                ExitCode.NOT_FOUND,
                "there is no pipeline '%s': see 'bin/milena connect status'".formatted(name)));
  }

  /** Sends a request to a worker and waits for the response. */
  public WorkerResponse request(WorkerRequest request)
      throws ExecutionException, InterruptedException {
    String worker = overview().workerForRequests().orElseThrow();
    TopicPartition partition = option.group().requests();
    try (KafkaConsumer<byte[], byte[]> consumer = consumer();
        KafkaProducer<byte[], byte[]> producer = connection.producer(Map.of())) {
      consumer.assign(List.of(partition));
      consumer.seek(
          partition,
          producer
              .send(
                  new ProducerRecord<>(
                      partition.topic(),
                      partition.partition(),
                      worker.getBytes(UTF_8),
                      Messages.bytes(request)))
              .get()
              .offset());
      WorkerResponse response = await(consumer, request, worker);
      return switch (response.status()) {
        case 200 -> response;
        case 404 -> throw new CliException(ExitCode.NOT_FOUND, response.errorMessage());
        case 409 -> throw new CliException(ExitCode.CONFLICT, response.errorMessage());
        default -> throw new CliException(ExitCode.FAILURE, response.errorMessage());
      };
    }
  }

  private WorkerResponse await(
      KafkaConsumer<byte[], byte[]> consumer, WorkerRequest request, String worker) {
    long deadlineNanos = System.nanoTime() + request.action().timeout().toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(WorkerReport.LIFETIME);
      for (ConsumerRecord<byte[], byte[]> record : records) {
        Optional<WorkerResponse> response = request.responseIn(record.key(), record.value());
        if (response.isPresent()) {
          return response.get();
        }
      }
      if (records.isEmpty() && !overview().has(worker)) {
        break;
      }
    }
    throw new CliException(
        ExitCode.UNREACHABLE,
        "worker %s did not respond: check with 'bin/milena connect status' whether the request was applied"
            .formatted(worker));
  }
}
