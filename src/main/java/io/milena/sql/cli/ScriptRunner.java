package io.milena.sql.cli;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.CliException;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.common.files.TextFile;
import io.milena.common.notation.Utf8;
import io.milena.sql.client.SqlClient;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends statements to a server one at a time, keeps the session's state, and prints the results.
 */
final class ScriptRunner {

  private static final Pattern PRINT = Pattern.compile("(?is)PRINT\\b.*");
  private static final Pattern AFFECTS_CLIENT =
      Pattern.compile("(?is)(SET|UNSET|DEFINE|UNDEFINE|RUN)\\b.*");
  private static final int SCRIPT_DEPTH_MAX = 16;

  private final Output output;
  private final @Nullable CsvPrinter csv;
  private SqlClient client;

  /**
   * @param csv prints the rows of queries, or null for tables or JSON
   */
  ScriptRunner(SqlClient client, Output output, @Nullable CsvPrinter csv) {
    this.csv = csv;
    this.client = client;
    this.output = output;
  }

  SqlClient client() {
    return client;
  }

  /** Continues the session with another client, because a restarted server has a new address. */
  void replaceClient(SqlClient replacement) {
    replacement.properties().putAll(client.properties());
    replacement.variables().clear();
    replacement.variables().putAll(client.variables());
    client = replacement;
  }

  /**
   * Reads a file of statements.
   *
   * @throws CliException if it cannot be read
   */
  static String read(Path file) {
    try {
      return TextFile.read(file);
    } catch (IOException failure) {
      throw Failures.failed("read " + file, failure);
    }
  }

  /**
   * Runs statements until one fails or the thread is interrupted.
   *
   * @throws CliException if a statement fails
   */
  void run(String script) {
    try {
      run(script, 0);
    } catch (IOException | SqlClient.RejectedException | SqlException failure) {
      throw RequestFailure.of(failure);
    }
  }

  private static boolean isCanceled() {
    return Thread.currentThread().isInterrupted();
  }

  private void run(String script, int depth) throws IOException {
    for (Script.Entry entry : Script.split(script)) {
      if (isCanceled()) {
        return;
      }
      // The padding makes the server report positions in the script.
      String text =
          "\n".repeat(entry.start().line() - 1)
              + " ".repeat(entry.start().column() - 1)
              + entry.text();
      if (Script.isQuery(entry) || PRINT.matcher(entry.text()).matches()) {
        query(text);
      } else if (AFFECTS_CLIENT.matcher(entry.text()).matches()) {
        runLocally(
            Parser.parse(Script.substitute(entry, client.variables()), Map.of()), text, depth);
      } else {
        print(client.execute(text));
      }
    }
  }

  private void runLocally(Statement statement, String text, int depth) throws IOException {
    switch (statement) {
      case Statement.SetProperty set -> {
        JsonNode result = client.execute(text);
        String name = result.at("/0/property").asText();
        client.properties().compute(name, (_, _) -> set.value());
        output.note(result.at("/0/commandStatus/message").asText());
      }
      case Statement.Define define ->
          client.variables().compute(define.name(), (_, _) -> define.value());
      case Statement.RunScript script when depth < SCRIPT_DEPTH_MAX ->
          run(read(Path.of(script.path())), depth + 1);
      default ->
          throw new SqlException(
              statement.position(),
              "Scripts are nested too deeply.",
              "Check whether a script runs itself.");
    }
  }

  private void print(JsonNode results) {
    for (JsonNode result : results) {
      (output.isJson() ? List.of(result.toString()) : EntityText.lines(result))
          .forEach(csv == null ? output::line : output::note);
    }
  }

  private void query(String text) throws IOException {
    try (SqlClient.Result result = client.query(text)) {
      RowPrinter printer =
          csv == null ? new RowPrinter(result.columnNames(), result.isUnbounded(), output) : null;
      Consumer<JsonNode> rows =
          printer == null
              ? requireNonNull(csv).begin(result.columnNames(), result.isUnbounded())
              : printer::add;
      try {
        for (JsonNode message;
            !isCanceled() && !output.isClosed() && (message = result.next()) != null; ) {
          if (message.has("row")) {
            rows.accept(message.path("row"));
          } else if (message.has("warning")) {
            output.warning(Utf8.printable(message.path("warning").asText()));
          }
        }
      } finally {
        if (printer != null) {
          printer.finish();
        }
      }
    } catch (IOException failure) {
      if (!isCanceled()) { // An interrupt closes the connection, which stops the query.
        throw failure;
      }
    }
  }
}
