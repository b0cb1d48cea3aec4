package io.milena.cli.quotas;

import io.milena.cli.BulkOperation;
import io.milena.cli.Connection;
import io.milena.cli.Output;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Sets quotas. */
@Command(
    name = "set",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Set quotas. Each applies per node and per second:",
      "producer_byte_rate and consumer_byte_rate in bytes; request_percentage, where 100 is one"
          + " network thread; controller_mutation_rate in partitions created or deleted;"
          + " connection_creation_rate in connections per IP address."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena quotas set --user ana producer_byte_rate=1048576 consumer_byte_rate=2097152",
      "  bin/milena quotas set --default-user --client-id app request_percentage=50"
    })
final class SetCommand implements Callable<Integer> {

  @Parameters(arity = "1..*", paramLabel = "QUOTA=VALUE", description = "The quotas.")
  private Map<String, Double> quotas = new LinkedHashMap<>();

  @Mixin private QuotaEntityOptions entity = new QuotaEntityOptions();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BulkOperation several = new BulkOperation(output, "quota");
    try (Admin admin = connection.admin()) {
      entity.change(
          admin,
          quotas.entrySet().stream()
              .map(quota -> new ClientQuotaAlteration.Op(quota.getKey(), quota.getValue()))
              .toList());
      quotas.keySet().forEach(quota -> several.done(quota, "set"));
    }
    return several.finish();
  }
}
