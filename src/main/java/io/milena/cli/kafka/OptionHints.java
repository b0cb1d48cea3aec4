package io.milena.cli.kafka;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * Names the equivalent of an option that users know from Kafka's tools or from other command lines.
 */
public final class OptionHints {
  private static final Map<String, String> TOOLS =
      Map.of(
          "topics",
          "kafka-topics",
          "groups",
          "kafka-consumer-groups",
          "consume",
          "kafka-console-consumer",
          "produce",
          "kafka-console-producer",
          "acls",
          "kafka-acls");

  private OptionHints() {}

  /** Returns advice for a command line that could not be parsed, if there is any. */
  public static Optional<String> of(ParameterException failure, List<String> arguments) {
    if (failure.getCommandLine().getCommandSpec().findOption("-O") != null
        && String.join(" ", arguments).matches(".* -o[ =]?json( .*)?")) {
      return Optional.of("For JSON output, use -O json or --output json");
    }
    if (!(failure instanceof UnmatchedArgumentException
            || failure instanceof MissingParameterException)
        || arguments.isEmpty()) {
      return Optional.empty();
    }
    String tool = TOOLS.get(arguments.getFirst());
    CommandSpec command = failure.getCommandLine().getCommandSpec();
    return arguments.stream()
        .map(argument -> argument.split("=", 2)[0])
        .filter(option -> option.startsWith("--") && command.findOption(option) == null)
        .flatMap(option ->
            equivalent(command, option)
                .map(ours -> "Instead of %s, use %s".formatted(option, ours))
                .stream())
        .findFirst()
        .map(hint ->
            tool == null
                ? hint
                : "%s. 'bin/milena %s' accepts Kafka's options".formatted(hint, tool));
  }

  private static Optional<String> equivalent(CommandSpec command, String option) {
    String word = option.substring(2);
    String label = word.toUpperCase(Locale.ROOT);
    if (command.subcommands().containsKey(word)) {
      return Optional.of("'bin/%s %s'".formatted(command.qualifiedName(), word));
    }
    if (command.positionalParameters().stream().anyMatch(each -> each.paramLabel().equals(label))) {
      return Optional.of("'bin/%s %s'".formatted(command.qualifiedName(), label));
    }
    String ours =
        switch (word) {
          case "bootstrap-server", "broker-list", "brokers" -> "--bootstrap";
          case "from-beginning" -> "--offset earliest, which is the default";
          case "max-messages", "num" -> "--count";
          case "timeout-ms" -> "--idle-timeout";
          case "to-earliest" -> "--to earliest";
          case "to-latest" -> "--to latest";
          case "to-offset", "to-datetime" -> "--to";
          case "add-config" -> "--config";
          case "isolation-level" -> "--isolation";
          case "producer.config", "consumer.config" -> "--command-config";
          default -> option;
        };
    return Optional.of(ours).filter(each -> command.findOption(each.split(" ", 2)[0]) != null);
  }
}
