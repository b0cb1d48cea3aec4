package io.milena.sql.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.sql.client.SqlClient;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The files of declarations that are applied as one script. They are read once. */
public final class ScriptFiles {

  private static final Pattern POSITION = Pattern.compile("^line (\\d+):");
  private static final Duration REBUILD_TIMEOUT = Duration.ofHours(6);

  private final StringBuilder script = new StringBuilder();
  private final NavigableMap<Long, Path> firstLines = new TreeMap<>();

  /** Reads files, in the order of their execution. */
  public ScriptFiles(List<Path> files) {
    for (Path file : files) {
      firstLines.put(script.chars().filter(c -> c == '\n').count() + 1, file);
      script.append(ScriptRunner.read(file)).append("\n;\n");
    }
  }

  /** Returns the script, which is empty only without files. */
  public String text() {
    return script.toString();
  }

  /**
   * Validates the script, and returns what its statements would do.
   *
   * @throws CliException if a statement is rejected, with its file and line
   */
  public JsonNode validate(SqlClient client) {
    return send(client, true);
  }

  /**
   * Applies the script, waits for its rebuilds, and returns the results of its statements.
   *
   * @param onWait receives the state of a rebuild, about twice a minute
   * @throws CliException if a statement is rejected, or a rebuild fails or exceeds {@link
   *     #REBUILD_TIMEOUT}
   */
  public JsonNode apply(SqlClient client, Consumer<String> onWait) {
    long deadlineNanos = System.nanoTime() + REBUILD_TIMEOUT.toNanos();
    ArrayNode results = (ArrayNode) send(client, false);
    for (JsonNode pending; (pending = results.findParent("pending")) != null; ) {
      String state = pending.at("/commandStatus/message").asText();
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new CliException(ExitCode.FAILURE, state + " Apply the files again to continue.");
      }
      onWait.accept(state);
      JsonNode next = send(client, false); // The server waits for the rebuild.
      for (int i = 0; i < results.size(); i++) {
        if (results.get(i).has("pending")) {
          results.set(i, next.get(i));
        }
      }
    }
    return results;
  }

  private JsonNode send(SqlClient client, boolean isDryRun) {
    try {
      return client.apply(text(), isDryRun);
    } catch (SqlClient.RejectedException rejected) {
      throw new CliException(ExitCode.FAILURE, withFile(String.valueOf(rejected.getMessage())));
    } catch (IOException failure) {
      throw RequestFailure.of(failure);
    }
  }

  /**
   * Parses every statement, which is possible before the topics of the script exist.
   *
   * @throws CliException if a statement is malformed, with its file and line
   */
  public void checkSyntax(SqlClient client) {
    Map<String, String> variables = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    variables.putAll(client.variables());
    Map<String, SqlType> types = new HashMap<>();
    try {
      client
          .execute("SHOW TYPES")
          .at("/0/types")
          .forEachEntry(
              (name, type) -> types.put(name, Parser.parseType(type.path("type").asText())));
      for (Script.Entry entry : Script.split(text())) {
        switch (Parser.parse(Script.substitute(entry, variables), types)) {
          case Statement.Define define ->
              variables.compute(define.name(), (_, _) -> define.value());
          case Statement.CreateType create ->
              types.putIfAbsent(create.name().name(), create.type());
          default -> {}
        }
      }
    } catch (SqlException | SqlClient.RejectedException rejected) {
      throw new CliException(ExitCode.FAILURE, withFile(String.valueOf(rejected.getMessage())));
    } catch (IOException failure) {
      throw RequestFailure.of(failure);
    }
  }

  /** Converts the position in an error from the whole script to one of its files. */
  private String withFile(String message) {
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
