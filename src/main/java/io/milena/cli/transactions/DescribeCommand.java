package io.milena.cli.transactions;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.PartitionOrder;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Shows the state of transactional IDs. */
@Command(
    name = "describe",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show the state, producer and partitions of transactional ids.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena transactions describe payments-1"})
final class DescribeCommand implements Callable<Integer> {

  @Parameters(arity = "1..*", paramLabel = "ID", description = "The transactional ids.")
  private List<String> ids = List.of();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BulkOperation several = new BulkOperation(output, "transactionalId");
    try (Admin admin = connection.admin()) {
      var described = admin.describeTransactions(ids);
      ProducerClients clients = ProducerClients.fetch(connection, admin);
      for (String id : ids) {
        try {
          describe(
              id,
              Failures.await(described.description(id), "describe transactional id '" + id + "'"),
              clients,
              several.entry(id));
        } catch (CliException e) {
          several.failed(id, e);
        }
      }
    }
    return several.finish();
  }

  private void describe(
      String id, TransactionDescription it, ProducerClients clients, ObjectNode report) {
    clients
        .put(it.producerId(), report)
        .put("state", it.state().toString())
        .put("coordinator", it.coordinatorId())
        .put("producer", it.producerId())
        .put("epoch", it.producerEpoch())
        .put("timeoutMs", it.transactionTimeoutMs());
    it.transactionStartTimeMs()
        .ifPresent(since -> report.put("since", Instant.ofEpochMilli(since).toString()));
    List<TopicPartition> partitions =
        it.topicPartitions().stream().sorted(PartitionOrder.BY_TOPIC).toList();
    ArrayNode rows = report.putArray("partitions");
    partitions.forEach(each -> rows.add(each.toString()));
    if (!output.isJson()) {
      String since =
          it.transactionStartTimeMs().isPresent()
              ? " since " + Instant.ofEpochMilli(it.transactionStartTimeMs().getAsLong())
              : "";
      output.line(
          "%s: %s%s, producer %d in epoch %d%s, coordinator node %d"
              .formatted(
                  id,
                  it.state(),
                  since,
                  it.producerId(),
                  it.producerEpoch(),
                  clients.clause(it.producerId()),
                  it.coordinatorId()));
      partitions.forEach(each -> output.line("  " + each));
    }
  }
}
