package io.milena.cli.users;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Lists the users. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List users and their SASL mechanisms.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena users list"})
final class ListCommand implements Callable<Integer> {

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      Table table = new Table("USER", "MECHANISMS");
      var report = Output.array();
      new TreeMap<>(Users.all(admin))
          .forEach((name, user) -> {
            String mechanisms =
                user.credentialInfos().stream()
                    .map(it -> it.mechanism().mechanismName())
                    .sorted()
                    .collect(Collectors.joining(","));
            table.row(name, mechanisms);
            report.addObject().put("user", name).put("mechanisms", mechanisms);
          });
      if (table.isEmpty() && !output.isJson()) {
        output.note("no users: create one with 'bin/milena users create'");
      } else {
        output.either(table, report);
      }
      return ExitCode.OK;
    }
  }
}
