package io.milena.cli.quotas;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.IP;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.math.BigDecimal;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Lists quotas. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List quotas. 'quotas usage' shows their utilization.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena quotas list"})
final class ListCommand implements Callable<Integer> {

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      Table table = new Table("USER", "CLIENT-ID", "IP", "QUOTA", "VALUE");
      var report = Output.array();
      Failures.await(
              admin.describeClientQuotas(ClientQuotaFilter.all()).entities(), "list the quotas")
          .forEach((entity, quotas) ->
              new TreeMap<>(quotas)
                  .forEach((quota, value) -> {
                    String displayed =
                        BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
                    Map<String, String> names = entity.entries();
                    table.row(
                        name(names, USER),
                        name(names, CLIENT_ID),
                        name(names, IP),
                        quota,
                        displayed);
                    var entry = report.addObject();
                    names.forEach(entry::put);
                    entry.put("quota", quota).put("value", value);
                  }));
      if (table.isEmpty() && !output.isJson()) {
        output.note("no quotas: create one with 'bin/milena quotas set'");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }

  /** Returns the entity name to display. A default entity has a null name. */
  private static String name(Map<String, String> names, String type) {
    return names.containsKey(type) && names.get(type) == null
        ? "(default)"
        : names.getOrDefault(type, "");
  }
}
