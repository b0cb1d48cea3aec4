package io.milena.sql.cli;

import io.milena.cli.CliException;
import io.milena.cli.Output;
import io.milena.sql.client.SqlClient;
import io.milena.sql.model.Names;
import io.milena.sql.syntax.Script;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jline.reader.Candidate;
import org.jline.reader.EOFError;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.Parser;
import org.jline.reader.UserInterruptException;
import org.jline.reader.impl.DefaultParser;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;

/** The interactive shell, with a history, completion and statements that span several lines. */
final class Prompt {

  private static final Pattern COMMAND = Pattern.compile("(?i)\\s*(exit|quit|help)\\s*;?\\s*");
  private static final List<String> KEYWORDS =
      List.of(
          ("SELECT DISTINCT FROM WHERE GROUP PARTITION ORDER BY HAVING LIMIT EMIT CHANGES FINAL"
               + " JOIN LEFT FULL WITHIN WINDOW TUMBLING HOPPING SESSION SIZE CREATE STREAM TABLE"
               + " TYPE WITH KAFKA_TOPIC KEY_FORMAT VALUE_FORMAT PARTITIONS PRIMARY KEY INSERT INTO"
               + " VALUES DROP DELETE TOPIC SHOW STREAMS TABLES TOPICS QUERIES FUNCTIONS PROPERTIES"
               + " DESCRIBE EXTENDED EXPLAIN PRINT BEGINNING TERMINATE PAUSE RESUME ROWTIME")
              .split(" "));
  private static final String HELP =
      """
      End a statement with ';'. Tab completes names, Ctrl-C stops a query, and Ctrl-D exits.
        SHOW TOPICS;                                  every topic is a table
        DESCRIBE orders;                              its columns
        SELECT * FROM orders LIMIT 10;                query the records that exist
        SELECT * FROM orders EMIT CHANGES;            follow new records too
        CREATE TABLE totals AS SELECT ... GROUP BY;   keep a result up to date
        SHOW QUERIES;                                 their lag and failures
      The guide is in docs/guides/sql.md.\
      """;

  private final ScriptRunner runner;
  private final ClientOptions options;
  private final Output output;

  /** The names to complete, which are fetched on the first Tab after a statement. */
  private @Nullable Set<String> names;

  /** The thread that runs the latest statements. */
  private volatile @Nullable Thread execution;

  Prompt(ScriptRunner runner, ClientOptions options, Output output) {
    this.runner = runner;
    this.options = options;
    this.output = output;
  }

  void run() throws IOException, InterruptedException {
    try (Terminal terminal = TerminalBuilder.builder().system(true).ffm(true).jni(false).build()) {
      terminal.handle(
          Terminal.Signal.INT, _ -> Optional.ofNullable(execution).ifPresent(Thread::interrupt));
      LineReader reader = reader(terminal);
      output.line("Type a statement that ends with ';', or 'help'.");
      while (true) {
        try {
          if (!execute(reader.readLine("sql> "))) {
            return;
          }
        } catch (UserInterruptException _) {
          // Ctrl-C discards the statement that is being edited.
        } catch (EndOfFileException _) {
          return;
        }
      }
    }
  }

  private LineReader reader(Terminal terminal) {
    DefaultParser words =
        new DefaultParser() {
          @Override
          public boolean isDelimiterChar(CharSequence buffer, int position) {
            return Character.isWhitespace(buffer.charAt(position))
                || "(),;=".indexOf(buffer.charAt(position)) >= 0;
          }
        }.escapeChars(null).quoteChars(new char[] {'\''});
    LineReaderBuilder reader =
        LineReaderBuilder.builder()
            .terminal(terminal)
            .parser((line, cursor, context) -> {
              if (context == Parser.ParseContext.ACCEPT_LINE
                  && !Script.isComplete(line)
                  && !COMMAND.matcher(line).matches()) {
                throw new EOFError(-1, -1, "The statement continues");
              }
              return words.parse(line, cursor, context);
            })
            .completer(
                (_, _, candidates) -> names().forEach(name -> candidates.add(new Candidate(name))))
            .option(LineReader.Option.CASE_INSENSITIVE, true)
            .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
            .variable(LineReader.SECONDARY_PROMPT_PATTERN, "  -> ");
    options.history().ifPresent(file -> reader.variable(LineReader.HISTORY_FILE, file));
    return reader.build();
  }

  /** Returns whether the shell continues. */
  private boolean execute(String input) throws InterruptedException {
    Matcher command = COMMAND.matcher(input);
    if (command.matches()) {
      boolean isHelp = command.group(1).equalsIgnoreCase("help");
      if (isHelp) {
        output.line(HELP);
      }
      return isHelp;
    }
    if (!input.isBlank()) {
      names = null;
      // Unlike a platform thread, a virtual thread can be interrupted while it reads a socket.
      Thread thread = Thread.ofVirtual().unstarted(() -> runStatements(input));
      execution = thread;
      thread.start();
      thread.join();
    }
    return true;
  }

  private void runStatements(String input) {
    try {
      if (options.usesLocalServer()) { // A node's HTTP port keeps its address.
        runner.replaceClient(options.connect(output));
      }
      runner.run(input);
    } catch (CliException | IOException failure) {
      output.note(
          Thread.currentThread().isInterrupted()
              ? "Stopped waiting for the statement. It may still take effect."
              : String.valueOf(failure.getMessage()));
    } catch (InterruptedException _) {
      // Ctrl-C has ended the wait for the server to start.
    }
  }

  private Set<String> names() {
    if (names == null) {
      names = new TreeSet<>(KEYWORDS);
      try {
        for (String name :
            runner
                .client()
                .execute("SHOW TOPICS; SHOW STREAMS EXTENDED; SHOW TABLES EXTENDED; SHOW FUNCTIONS")
                .findValuesAsText("name")) {
          names.add(name.matches("[A-Za-z_]\\w*") ? name : Names.quote(name));
        }
      } catch (IOException | SqlClient.RejectedException _) {
        // The keywords are still useful, and the next statement reports the problem.
      }
    }
    return names;
  }
}
