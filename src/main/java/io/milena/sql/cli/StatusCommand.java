package io.milena.sql.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.service.LocalService;
import io.milena.sql.client.ServerDirectory;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Shows the SQL server and its persistent queries. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Show the local SQL server and its persistent queries. Exits with 1 if a query has failed.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena sql status")
final class StatusCommand implements Callable<Integer> {

  @Mixin private LocalServer server = new LocalServer();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException {
    LocalService service = server.service();
    if (!service.isReady()) {
      throw service.isActive()
          ? service.notReady()
          : service.notRunning("start it with 'bin/milena sql start --daemon'");
    }
    ServerDirectory.Endpoint endpoint = server.directory().readEndpoint();
    long pid = service.pid().orElse(-1);
    JsonNode listing;
    try {
      listing =
          endpoint.isStandby()
              ? Output.object().put("@type", "queries").set("queries", Output.array())
              : SqlClient.of(endpoint).execute("SHOW QUERIES").path(0);
    } catch (IOException | SqlClient.RejectedException failure) {
      throw RequestFailure.of(failure);
    }
    if (output.isJson()) {
      output.json(
          Output.object()
              .put("pid", pid)
              .put("url", endpoint.url())
              .put("data", server.directory().path().toString())
              .set("queries", listing.path("queries")));
    } else {
      output.line(
          "SQL server is %s at %s (pid %d), with its log in %s"
              .formatted(
                  endpoint.isStandby() ? endpoint.state() : "running",
                  endpoint.url(),
                  pid,
                  server.directory().log()));
      if (endpoint.isStandby()) {
        output.line("The active server lists the queries: bin/milena sql 'SHOW QUERIES'");
      } else {
        EntityText.lines(listing).forEach(output::line);
      }
    }
    return listing.path("queries").findValuesAsText("state").contains("ERROR")
        ? ExitCode.FAILURE
        : ExitCode.OK;
  }
}
