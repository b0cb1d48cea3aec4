package io.milena.sql.cli;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.common.files.TextFile;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs SQL statements, from a prompt or from a script. */
@Command(
    name = "sql",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Query topics with SQL, and keep the results of queries up to date.",
      "Without a subcommand, it reads statements from a prompt or from standard input. For a local"
          + " node, it starts the SQL server if none is running."
    },
    synopsisSubcommandLabel = "[COMMAND]",
    subcommands = {StartCommand.class, StopCommand.class, StatusCommand.class, ApplyCommand.class},
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena sql",
      "  bin/milena sql 'SELECT customer, SUM(amount) FROM orders GROUP BY customer'",
      "  bin/milena sql --csv 'SELECT * FROM orders' > orders.csv",
      "  bin/milena sql --file report.sql --output json"
    })
public final class SqlCommand implements Callable<Integer> {

  @Parameters(
      arity = "0..1",
      paramLabel = "SQL",
      description = "Run these statements and exit, as with --execute.")
  private @Nullable String argument;

  @Option(
      names = {"-e", "--execute"},
      paramLabel = "SQL",
      description = "Run these statements and exit.")
  private @Nullable String statements;

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description = "Run the statements in this file and exit.")
  private @Nullable Path file;

  @Option(names = "--csv", description = "Print the rows of queries as CSV for a spreadsheet.")
  private boolean isCsv;

  @Mixin private ClientOptions options = new ClientOptions();
  @Mixin private Output output = new Output();

  @Override
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again if there is no terminal.
  public Integer call() throws IOException, InterruptedException {
    if (Stream.of(argument, statements, file).filter(Objects::nonNull).count() > 1) {
      throw CliException.usage("specify only one of SQL, --execute and --file");
    }
    if (isCsv && output.isJson()) {
      throw CliException.usage("--csv cannot be combined with --output json");
    }
    // No statement is a single word, so a mistyped subcommand does not start a server.
    if (argument != null && argument.matches("[\\w./-]*")) {
      throw CliException.usage(
          "'%s' is neither a command nor a statement: see 'bin/milena sql --help'"
              .formatted(argument));
    }
    String inline = argument == null ? statements : argument;
    String script = file == null ? inline : ScriptRunner.read(file);
    ScriptRunner runner =
        new ScriptRunner(options.connect(output), output, isCsv ? new CsvPrinter(output) : null);
    Console console = System.console();
    if (script == null && console != null && console.isTerminal()) {
      new Prompt(runner, options, output).run();
    } else {
      runner.run(script == null ? TextFile.read(System.in, "standard input") : script);
    }
    return ExitCode.OK;
  }
}
