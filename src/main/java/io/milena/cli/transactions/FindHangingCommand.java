package io.milena.cli.transactions;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Finds hanging transactions, which no coordinator will ever complete. */
@Command(
    name = "find-hanging",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Find transactions that are open in a partition but unknown to every coordinator. They block"
          + " consumers with isolation.level=read_committed indefinitely.",
      "Clients that use transaction.version 2 cannot cause them."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena transactions find-hanging",
      "  bin/milena transactions find-hanging orders payments"
    })
final class FindHangingCommand implements Callable<Integer> {

  @Parameters(
      arity = "0..*",
      paramLabel = "TOPIC",
      description = "The topics to check. Default: all.")
  private List<String> topics = List.of();

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      var open = OpenTransactions.in(admin, OpenTransactions.partitions(admin, topics));
      ProducerClients clients = ProducerClients.fetch(connection, admin);
      Table table =
          new Table(
              "TOPIC", "PARTITION", "PRODUCER", "EPOCH", "FROM OFFSET", "LAST", "CLIENT", "HOST");
      var report = Output.array();
      for (OpenTransactions.Open each : OpenTransactions.hanging(admin, open)) {
        long producer = each.producer().producerId();
        long from = each.producer().currentTransactionStartOffset().orElse(-1);
        String last = Instant.ofEpochMilli(each.producer().lastTimestamp()).toString();
        table.row(
            each.partition().topic(),
            each.partition().partition(),
            producer,
            each.producer().producerEpoch(),
            from,
            last,
            clients.id(producer),
            clients.host(producer));
        clients.put(
            producer,
            report
                .addObject()
                .put("topic", each.partition().topic())
                .put("partition", each.partition().partition())
                .put("producer", producer)
                .put("epoch", each.producer().producerEpoch())
                .put("from", from)
                .put("last", last));
      }
      if (table.isEmpty() && !output.isJson()) {
        output.note("no hanging transactions; " + open.size() + " are open");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }
}
