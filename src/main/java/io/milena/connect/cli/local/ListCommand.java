package io.milena.connect.cli.local;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.connect.pipeline.KnownConnector;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Lists plugins. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "List the connectors that are installed, and those that have a short name.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena connect list")
public final class ListCommand implements Callable<Integer> {

  @Mixin private PluginDirectory plugins = new PluginDirectory();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException {
    Map<String, String> installed = plugins.installed();
    Table table = new Table("NAME", "INSTALLED", "PURPOSE", "COORDINATES");
    ArrayNode all = Output.array();
    for (String name :
        Stream.concat(
                KnownConnector.ALL.stream().map(KnownConnector::name), installed.keySet().stream())
            .distinct()
            .toList()) {
      Optional<KnownConnector> known = KnownConnector.named(name);
      String coordinates =
          installed.getOrDefault(name, known.map(KnownConnector::coordinates).orElse(""));
      String purpose = known.map(KnownConnector::purpose).orElse("");
      boolean isThere = installed.containsKey(name) || coordinates.isEmpty();
      table.row(name, isThere ? "yes" : "no", purpose, coordinates.split(" ")[0]);
      all.addObject()
          .put("name", name)
          .put("installed", isThere)
          .put("purpose", purpose)
          .put("coordinates", coordinates);
    }
    output.either(table, all);
    return ExitCode.OK;
  }
}
