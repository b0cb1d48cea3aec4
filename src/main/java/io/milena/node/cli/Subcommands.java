package io.milena.node.cli;

import io.milena.node.Features;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Creates the parsers of the subcommands of {@code milena}. A parser inspects each option of its
 * command and of all subcommands, so a command line gets only those that it names.
 */
final class Subcommands {

  private Subcommands() {}

  /** Returns the complete parsers of some commands. */
  static List<CommandLine> of(List<Class<?>> commands) {
    return commands.stream().map(Subcommands::complete).toList();
  }

  /** Returns parsers that treat the arguments as the complete ones of all commands do. */
  static List<CommandLine> neededFor(String[] arguments, List<Class<?>> commands) {
    if (List.of(arguments).equals(List.of("--version"))) {
      return List.of();
    }
    Optional<Class<?>> named = find(commands.stream(), arguments, 0);
    if (named.isEmpty()) {
      return of(commands);
    }
    Class<?> parent = named.get();
    Command declared = parent.getAnnotation(Command.class);
    return List.of(
        find(Stream.concat(Stream.of(declared.subcommands()), addedTo(parent)), arguments, 1)
            .map(child ->
                new CommandLine(CommandSpec.create().name(declared.name())).addSubcommand(child))
            .orElseGet(() -> complete(parent)));
  }

  private static Optional<Class<?>> find(Stream<Class<?>> commands, String[] arguments, int index) {
    return commands
        .filter(type ->
            index < arguments.length
                && type.getAnnotation(Command.class).name().equals(arguments[index]))
        .findFirst();
  }

  private static CommandLine complete(Class<?> command) {
    CommandLine parser = new CommandLine(command);
    addedTo(command).forEach(parser::addSubcommand);
    return parser;
  }

  private static Stream<Class<?>> addedTo(Class<?> command) {
    return Features.ALL.stream()
        .flatMap(feature -> feature.subcommands().getOrDefault(command, List.of()).stream());
  }
}
