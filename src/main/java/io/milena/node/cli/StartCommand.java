package io.milena.node.cli;

import io.milena.cli.CliException;
import io.milena.node.settings.StartOption;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Describes {@code start} for help and tab completion. {@link io.milena.node.launch.Launcher}
 * implements the command without picocli, which would delay every start.
 */
@Command(
    name = "start",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    modelTransformer = StartCommand.Options.class,
    description = {
      "Start one or more nodes on this machine, in the foreground or with --daemon.",
      "The first start saves the node's identity and addresses (--kafka, --http, --cluster, --join,"
          + " and -o for node.id, broker.rack, listeners, advertised.listeners and milena.tier) in"
          + " DIR/milena.conf. Later starts need --data, and any --config and other -o options.",
      "--nodes N starts a cluster of N nodes in DIR/node-1 to DIR/node-N, on consecutive ports. You"
          + " can kill and restart them individually: start --data DIR/node-2. Each node's cluster"
          + " settings are in DIR/node-N/milena.conf."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena start                                  # until Ctrl-C",
      "  bin/milena start --data /var/lib/milena --kafka 0.0.0.0:9092 \\",
      "      -o advertised.listeners=PLAINTEXT://broker.example:9092 --daemon",
      "  bin/milena start --nodes 3 --data cluster         # three nodes on this machine",
      "  bin/milena start --join broker.example:9092       # add a node to a running cluster",
      "  bin/milena start --secure                         # authentication, ACLs and TLS",
      "",
      "Environment: MILENA_HEAP (by default a quarter of the memory, from 512m to 8g),",
      "MILENA_OPTS (more JVM flags), MILENA_AOT=off (no startup cache), MILENA_TOKEN,",
      "MILENA_KEYS, JAVA_HOME. The JVM's own flags are in config/jvm.options."
    })
final class StartCommand implements Callable<Integer> {
  @Override
  public Integer call() {
    throw CliException.usage("start a node with the launcher script: bin/milena start");
  }

  /** Adds every {@link StartOption} to the command. */
  static final class Options implements IModelTransformer {
    @Override
    public CommandSpec transform(CommandSpec command) {
      for (StartOption option : StartOption.values()) {
        // The shell completes file names for a path.
        Class<?> type =
            switch (option.label()) {
              case "" -> boolean.class;
              case "DIR", "FILE" -> Path.class;
              case "KEY=VALUE" -> String[].class;
              default -> String.class;
            };
        command.addOption(
            OptionSpec.builder(option.flag())
                .type(type)
                .paramLabel(option.label())
                .description(option.help().toArray(String[]::new))
                .build());
      }
      return command;
    }
  }
}
