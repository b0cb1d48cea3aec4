package io.milena.cli.users;

import io.milena.broker.security.IdentityApi;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.cluster.AnyNode;
import io.milena.network.rpc.Empty;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Shows the principal and the groups that ACLs see. */
@Command(
    name = "whoami",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show your principal, and the groups in your OAuth token.",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena users whoami --command-config oauth.properties"})
final class WhoamiCommand implements Callable<Integer> {

  private static final String ACTION = "determine your identity";

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      IdentityApi.Response identity =
          AnyNode.call(
              connection,
              List.copyOf(Failures.await(admin.describeCluster().nodes(), ACTION)),
              IdentityApi.RPC,
              Empty.BODY,
              ACTION);
      Table table = new Table("PRINCIPAL", "GROUPS");
      table.row(identity.principal(), String.join(",", identity.groups()));
      var report = Output.object().put("principal", identity.principal());
      identity.groups().forEach(report.putArray("groups")::add);
      output.either(table, report);
      return ExitCode.OK;
    }
  }
}
