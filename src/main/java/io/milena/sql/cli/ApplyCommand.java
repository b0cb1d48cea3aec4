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
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Creates the streams, tables and queries that files define. */
@Command(
    name = "apply",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Create what .sql files define and what does not exist yet.",
      "The files form one script, in the order of their names. All of it is validated before"
          + " anything is changed. Nothing is dropped."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena sql apply queries --dry-run", "  bin/milena sql apply queries"})
final class ApplyCommand implements Callable<Integer> {

  private static final Pattern POSITION = Pattern.compile("^line (\\d+):");

  @Parameters(
      paramLabel = "FILE|DIR",
      arity = "1..*",
      description = "Files, or directories of .sql files.")
  private List<Path> paths = new ArrayList<>();

  @Option(
      names = "--dry-run",
      description = "Validate the statements and show what would be created.")
  private boolean isDryRun;

  @Mixin private ClientOptions options = new ClientOptions();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    StringBuilder script = new StringBuilder();
    NavigableMap<Long, Path> firstLines = new TreeMap<>();
    for (Path file : files()) {
      firstLines.put(script.chars().filter(c -> c == '\n').count() + 1, file);
      script.append(ScriptRunner.read(file)).append("\n;\n");
    }
    SqlClient client = options.connect(output);
    try {
      JsonNode results = client.apply(script.toString(), true);
      results = isDryRun ? results : client.apply(script.toString(), false);
      if (output.isJson()) {
        output.json(results);
      } else {
        results.forEach(result -> EntityText.lines(result).forEach(output::line));
      }
      return ExitCode.OK;
    } catch (SqlClient.RejectedException rejected) {
      throw new CliException(
          ExitCode.FAILURE, withFile(String.valueOf(rejected.getMessage()), firstLines));
    } catch (IOException failure) {
      throw RequestFailure.of(failure);
    }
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

  /** Converts the position in an error from the whole script to one of its files. */
  private static String withFile(String message, NavigableMap<Long, Path> firstLines) {
    return POSITION
        .matcher(message)
        .replaceFirst(position -> {
          long line = Long.parseLong(position.group(1));
          Map.Entry<Long, Path> file = firstLines.floorEntry(line);
          return Matcher.quoteReplacement(
              "%s: line %d:".formatted(file.getValue(), line - file.getKey() + 1));
        });
  }
}
