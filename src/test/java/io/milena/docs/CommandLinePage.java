package io.milena.docs;

import static io.milena.docs.Markdown.code;
import static io.milena.docs.Markdown.text;

import io.milena.cli.Connection;
import io.milena.cli.Output;
import io.milena.node.cli.Main;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the command line reference from picocli's model of the commands. */
final class CommandLinePage {
  private static final String INTRODUCTION =
      """
      # Command line

      `bin/milena COMMAND --help` prints the same information as this page. To enable completion in bash and zsh, run
      `source <(bin/milena completion)`.

      A position in a topic has the same syntax everywhere (`consume --offset`, `groups reset-offsets --to`, `/stream?from=`):

      - `earliest` or `latest`
      - an offset, or `-5` for the last five records
      - a time: `-15m`, `2026-01-31`, `2026-01-31T12:00:00+01:00` or `timestamp:1769860800000`
      """;

  /** The options that most commands share, which the page describes only once. */
  @Command
  @SuppressWarnings("UnusedVariable") // picocli reads the fields
  private static final class CommonOptions {
    @Mixin private Connection connection = new Connection();
    @Mixin private Output output = new Output();
  }

  private final Markdown page = new Markdown();
  private final List<OptionSpec> common =
      new CommandLine(new CommonOptions()).getCommandSpec().options();

  private CommandLinePage() {}

  static Markdown generate() {
    return new CommandLinePage().describeAll(new Main().newCommandLine().getCommandSpec());
  }

  private Markdown describeAll(CommandSpec root) {
    page.block(INTRODUCTION);
    listSubcommands(root);
    page.block("## Common options");
    page.block(
        "Every command accepts `--help`, and `--debug`, which shows the clients' log and stack"
            + " traces. With `--output json`, results and errors are machine-readable.");
    page.table(common.stream().map(CommandLinePage::row).toList(), "Option", "Description");
    page.block("## Exit codes");
    page.table(
        root.usageMessage().exitCodeList().entrySet().stream()
            .map(exit -> List.of(exit.getKey(), text(exit.getValue())))
            .toList(),
        "Code",
        "Meaning");
    subcommands(root).forEach(command -> describe(command, "##"));
    return page;
  }

  private void describe(CommandSpec command, String level) {
    page.block(level + " " + name(command));
    Stream.of(command.usageMessage().description())
        .forEach(paragraph -> page.block(text(paragraph.formatted())));
    List<OptionSpec> options =
        command.options().stream()
            .filter(option -> !option.hidden() && !option.inherited())
            .filter(option -> !option.usageHelp() && !option.versionHelp())
            .toList();
    if (!options.isEmpty() || subcommands(command).isEmpty()) {
      page.block("    " + synopsis(command, options));
    }
    List<List<String>> rows = new ArrayList<>();
    command.positionalParameters().forEach(parameter -> rows.add(row(parameter)));
    options.stream().filter(option -> !isCommon(option)).forEach(option -> rows.add(row(option)));
    page.table(rows, "Argument", "Description");
    List<String> shared =
        options.stream().filter(this::isCommon).map(option -> code(option.longestName())).toList();
    if (!shared.isEmpty()) {
      page.block("[Common options](#common-options): " + String.join(", ", shared) + ".");
    }
    listSubcommands(command);
    String examples = String.join("\n", command.usageMessage().footer()).formatted();
    if (!examples.isBlank()) {
      page.block("```\n" + examples.replaceAll("(?m)^  ", "") + "\n```");
    }
    subcommands(command).forEach(subcommand -> describe(subcommand, "###"));
  }

  private void listSubcommands(CommandSpec parent) {
    page.table(
        subcommands(parent).stream()
            .map(command ->
                List.of(
                    "[%s](#%s)".formatted(code(name(command)), name(command).replace(' ', '-')),
                    text(
                        command.usageMessage().description()[0].formatted().split("(?<=\\.) ")[0])))
            .toList(),
        "Command",
        "Description");
  }

  private boolean isCommon(OptionSpec option) {
    return common.stream().map(CommandLinePage::row).anyMatch(row(option)::equals);
  }

  private static String synopsis(CommandSpec command, List<OptionSpec> options) {
    Stream<String> required =
        options.stream()
            .filter(option -> option.required() && option.group() == null)
            .map(option -> option.longestName() + value(option));
    Stream<String> parameters =
        command.positionalParameters().stream()
            .map(parameter -> {
              String label = parameter.paramLabel() + (parameter.isMultiValue() ? "..." : "");
              return parameter.arity().min() == 0 ? "[" + label + "]" : label;
            });
    return Stream.of(
            Stream.of("bin/" + command.qualifiedName()),
            parameters,
            required,
            options.stream().limit(1).map(_ -> "[OPTIONS]"))
        .flatMap(words -> words)
        .collect(Collectors.joining(" "));
  }

  private static List<String> row(ArgSpec argument) {
    String name =
        argument instanceof OptionSpec option
            ? String.join(", ", option.names()) + value(option)
            : argument.paramLabel();
    return List.of(
        code(name), text(String.join(" ", argument.description()).replaceAll("\\s+", " ")));
  }

  private static String value(OptionSpec option) {
    return option.arity().max() == 0 ? "" : " " + option.paramLabel();
  }

  private static String name(CommandSpec command) {
    return command.qualifiedName().substring("milena ".length());
  }

  private static List<CommandSpec> subcommands(CommandSpec parent) {
    return parent.subcommands().values().stream()
        .map(CommandLine::getCommandSpec)
        .distinct() // An alias maps to the same command.
        .filter(command -> !command.usageMessage().hidden())
        .filter(command -> !(command.userObject() instanceof HelpCommand))
        .toList();
  }
}
