package io.milena.cli.quotas;

import io.milena.cli.BulkOperation;
import io.milena.cli.Connection;
import io.milena.cli.Output;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Removes quotas. */
@Command(
    name = "remove",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Remove quotas. Succeeds even if they are not set.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena quotas remove --user ana producer_byte_rate"})
final class RemoveCommand implements Callable<Integer> {

  @Parameters(arity = "1..*", paramLabel = "QUOTA", description = "The quota names.")
  private List<String> quotas = List.of();

  @Mixin private QuotaEntityOptions entity = new QuotaEntityOptions();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BulkOperation several = new BulkOperation(output, "quota");
    try (Admin admin = connection.admin()) {
      entity.change(
          admin, quotas.stream().map(quota -> new ClientQuotaAlteration.Op(quota, null)).toList());
      quotas.forEach(quota -> several.done(quota, "removed"));
    }
    return several.finish();
  }
}
