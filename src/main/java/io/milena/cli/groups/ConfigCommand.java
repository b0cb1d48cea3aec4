package io.milena.cli.groups;

import io.milena.cli.CliException;
import io.milena.cli.ConfigOperations;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows and changes the settings of a group. */
@Command(
    name = "config",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Show or change a group's settings. The group need not exist yet.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena groups config mailer --all",
      "  bin/milena groups config mailer -c share.auto.offset.reset=latest -c"
          + " share.retry.backoff.ms=5s",
      "  bin/milena groups config mailer --delete-config share.filter"
    })
public final class ConfigCommand implements Callable<Integer> {

  @Parameters(paramLabel = "GROUP", description = "The group ID.")
  private String group = "";

  @Option(
      names = {"-c", "--config"},
      paramLabel = "KEY=VALUE",
      description = "Set a configuration; *.ms values may have units, such as 5s. Repeatable.")
  private Map<String, String> configs = new LinkedHashMap<>();

  @Option(
      names = "--delete-config",
      paramLabel = "KEY",
      description = "Reset a configuration to its default. Repeatable.")
  private List<String> deletedConfigs = new ArrayList<>();

  @Option(names = "--all", description = "Also show the settings that have their defaults.")
  private boolean isDefaultShown;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    List<AlterConfigOp> operations = ConfigOperations.of(configs, deletedConfigs);
    if (isDefaultShown && !operations.isEmpty()) {
      throw CliException.usage("--all cannot be combined with --config or --delete-config");
    }
    try (Admin admin = connection.admin()) {
      if (operations.isEmpty()) {
        ConfigOperations.print(
            read(admin, group).entries(),
            ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG,
            isDefaultShown,
            Output.object().put("group", group),
            output);
        return ExitCode.OK;
      }
      ConfigOperations.apply(
          admin,
          resource(group),
          ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG,
          "group '" + group + "'",
          operations,
          output);
    }
    if (output.isJson()) {
      output.json(Output.object().put("group", group).put("result", "altered"));
    } else {
      output.line("altered: " + group);
      ConfigOperations.echo(configs, output);
    }
    return ExitCode.OK;
  }

  private static ConfigResource resource(String group) {
    return new ConfigResource(ConfigResource.Type.GROUP, group);
  }

  public static Config read(Admin admin, String group) {
    return ConfigOperations.read(admin, resource(group), "group '" + group + "'");
  }
}
