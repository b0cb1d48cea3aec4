package io.milena.sql.cli;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Creates and replaces the streams, tables and queries that files define. */
@Command(
    name = "apply",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Create what .sql files define, and replace what has changed.",
      "The files form one script, in the order of their names. All of it is validated before"
          + " anything is changed. Nothing is dropped. The command waits for the tables that it"
          + " rebuilds."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena sql apply queries --dry-run", "  bin/milena sql apply queries"})
final class ApplyCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "FILE|DIR",
      arity = "1..*",
      description = "Files, or directories of .sql files.")
  private List<Path> paths = new ArrayList<>();

  @Option(
      names = "--dry-run",
      description = "Validate the statements and show what would be created, replaced or rebuilt.")
  private boolean isDryRun;

  @Mixin private ClientOptions options = new ClientOptions();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    ScriptFiles script = new ScriptFiles(files());
    SqlClient client = options.connect(output);
    JsonNode results = script.validate(client);
    results = isDryRun ? results : script.apply(client, output::note);
    if (output.isJson()) {
      output.json(results);
    } else {
      results.forEach(result -> EntityText.lines(result).forEach(output::line));
    }
    return ExitCode.OK;
  }

  private List<Path> files() throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path path : paths) {
      try (Stream<Path> found =
          Files.isDirectory(path)
              ? Files.list(path).filter(file -> file.toString().endsWith(".sql"))
              : Stream.of(path)) {
        found.sorted().forEach(files::add);
      }
    }
    if (files.isEmpty()) {
      throw new CliException(ExitCode.NOT_FOUND, "there are no .sql files in " + paths.getFirst());
    }
    return files;
  }
}
