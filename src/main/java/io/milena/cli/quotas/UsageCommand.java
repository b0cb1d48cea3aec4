package io.milena.cli.quotas;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.IP;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.security.quota.QuotaUtilization;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Shows the clients with the highest quota utilization. */
@Command(
    name = "usage",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show the 100 clients per node with the highest recent quota utilization.",
      "Clients above 100%% are throttled."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena quotas usage"})
final class UsageCommand implements Callable<Integer> {

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      Map<Integer, InetSocketAddress> nodes =
          NodeDiagnosticsClient.addresses(
              Failures.await(admin.describeCluster().nodes(), "list the nodes"));
      Table table = new Table("NODE", "USER", "CLIENT-ID", "IP", "QUOTA", "USED");
      var report = Output.array();
      NodeDiagnosticsClient.quotas(connection.privateClient(), nodes)
          .forEach((node, uses) -> {
            for (QuotaUtilization use : uses) {
              Map<String, String> names = use.names();
              table.row(
                  node,
                  names.getOrDefault(USER, ""),
                  names.getOrDefault(CLIENT_ID, ""),
                  names.getOrDefault(IP, ""),
                  use.quota(),
                  Math.round(100 * use.ratio()) + "%");
              var entry = report.addObject().put("node", node);
              names.forEach(entry::put);
              entry.put("quota", use.quota()).put("used", use.ratio());
            }
          });
      if (table.isEmpty() && !output.isJson()) {
        output.note("no recent quota usage");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }
}
