package io.milena.cli.transactions;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionListing;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Lists the transactional ids of the cluster. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "List transactional ids and their state.",
      "CLIENT and HOST identify the last client that used the id, if its coordinator knows it."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena transactions list",
      "  bin/milena transactions list --output json | jq '.[] | select(.state == \"Ongoing\")'"
    })
final class ListCommand implements Callable<Integer> {

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      List<TransactionListing> all =
          Failures.await(admin.listTransactions().all(), "list transactions").stream()
              .sorted(Comparator.comparing(TransactionListing::transactionalId))
              .toList();
      ProducerClients clients = ProducerClients.fetch(connection, admin);
      Table table = new Table("TRANSACTIONAL ID", "PRODUCER", "STATE", "CLIENT", "HOST");
      var report = Output.array();
      for (TransactionListing each : all) {
        long producer = each.producerId();
        table.row(
            each.transactionalId(),
            producer,
            each.state(),
            clients.id(producer),
            clients.host(producer));
        clients.put(
            producer,
            report
                .addObject()
                .put("transactionalId", each.transactionalId())
                .put("producer", producer)
                .put("state", each.state().toString()));
      }
      if (table.isEmpty() && !output.isJson()) {
        output.note(
            "no transactional ids: one is created when a producer with a transactional.id starts");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }
}
