package io.milena.node.cli;

import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import java.io.Writer;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * Runs the most common commands so that the JVM can record their classes in its AOT cache. {@code
 * milena prepare} runs this command with {@code -XX:AOTCacheOutput}. If no broker is reachable, the
 * commands fail but still load most of their classes.
 */
@Command(name = "train", hidden = true, mixinStandardHelpOptions = true)
final class TrainCommand implements Callable<Integer> {

  private static final String TOPIC = "milena-training";

  private static final List<List<String>> RUNS =
      List.of(
          List.of("--help"),
          List.of("status"),
          List.of("cluster"),
          List.of("acls", "list"),
          List.of("users", "list"),
          List.of("topics", "create", TOPIC, "--if-not-exists"),
          List.of("topics", "list"),
          List.of("topics", "describe", TOPIC),
          List.of("topics", "list", "--output", "json"),
          List.of("produce", TOPIC, System.getProperty("java.home") + "/release"),
          List.of("perf", "produce", TOPIC, "--records", "100", "--output", "json"),
          List.of("consume", TOPIC, "--count", "1", "--group", TOPIC, "--format", ""),
          List.of("consume", TOPIC, "--count", "1", "--format", ""),
          List.of("schemas", "list"),
          List.of("groups", "list"),
          List.of("groups", "describe", TOPIC),
          // Nothing listens on this port, so the command does not start a SQL server.
          List.of("sql", "--server", "http://127.0.0.1:1", "--execute", "SELECT 1"));

  @Mixin private Connection connection = new Connection();

  @Override
  public Integer call() {
    Writer nowhere = Writer.nullWriter();
    for (List<String> run : RUNS) {
      String[] arguments =
          run.contains("--help")
              ? run.toArray(String[]::new)
              : java.util.stream.Stream.concat(
                      run.stream(),
                      java.util.stream.Stream.of(
                          "--bootstrap", connection.bootstrap(), "--timeout", "5"))
                  .toArray(String[]::new);
      var _ = Main.run(nowhere, nowhere, arguments);
    }
    return ExitCode.OK;
  }
}
