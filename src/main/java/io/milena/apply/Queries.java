package io.milena.apply;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Kind;
import io.milena.apply.plan.Plan;
import io.milena.apply.plan.Step;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.sql.cli.ScriptFiles;
import io.milena.sql.client.SqlClient;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The SQL of a directory. A server compares and applies it, as for {@code sql apply}. */
record Queries(ScriptFiles script, SqlClient client, Duration timeout) {

  private static final Duration PAUSE = Duration.ofMillis(500);

  /** Adds the new and the changed statements to a plan, which has the changes that precede them. */
  void plan(Plan plan) {
    boolean isWellFormed = false;
    try {
      script.checkSyntax(client);
      isWellFormed = true;
      for (JsonNode result : script.validate(client)) {
        if (!result.path("change").asText("none").equals("none")) {
          plan.changes().add(change(result));
        }
      }
    } catch (CliException rejected) {
      String reason = String.valueOf(rejected.getMessage());
      if (rejected.exitCode() == ExitCode.UNREACHABLE) {
        throw rejected;
      } else if (isWellFormed
          && plan.changes().stream().anyMatch(each -> mayResolve(each, reason))) {
        plan.notes().add(Report.deferred("the SQL", reason));
        plan.changes()
            .add(
                change(
                    Change.Action.CREATE,
                    "script",
                    List.of("creates what does not exist, and replaces what has changed"),
                    script.text()));
      } else {
        plan.errors().add(reason);
      }
    }
  }

  private static Change change(JsonNode result) {
    String statement = result.path("statementText").asText();
    // The number of a new query depends on the others, and identifies nothing yet.
    String name = result.path("subject").asText().replaceFirst(" with query .+$", "");
    if (result.path("change").asText().equals("create")) {
      return change(Change.Action.CREATE, name, statement.lines().toList(), statement);
    }
    String effect = result.at("/commandStatus/message").asText();
    List<String> details = Stream.concat(Stream.of(effect), statement.lines()).toList();
    return change(Change.Action.UPDATE, name, details, statement);
  }

  private static Change change(
      Change.Action action, String name, List<String> details, String text) {
    return new Change(action, Kind.SQL, name, details, List.of(), "", new Step.ApplySql(text));
  }

  /** Returns whether an earlier change may provide the topic or the columns that an error lacks. */
  private static boolean mayResolve(Change change, String error) {
    return switch (change.step()) {
      case Step.CreateTopic _ ->
          error.toLowerCase(Locale.ROOT).contains(change.name().toLowerCase(Locale.ROOT));
      case Step.Register _ -> true;
      case Step.ApplyPipeline pipeline -> !pipeline.readsTopics();
      default -> false;
    };
  }

  /**
   * Applies the script once it is valid, because a new source creates its topics a moment later.
   */
  void send(List<Change> stage, BiConsumer<Change, CliException> failed)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      while (!isValid(System.nanoTime() - deadlineNanos >= 0)) {
        Thread.sleep(PAUSE);
      }
      var _ = script.apply(client, _ -> {});
    } catch (CliException failure) {
      stage.forEach(change -> failed.accept(change, failure));
    }
  }

  private boolean isValid(boolean isLastAttempt) {
    try {
      var _ = script.validate(client);
      return true;
    } catch (CliException rejected) {
      if (isLastAttempt) {
        throw rejected;
      }
      return false;
    }
  }

  /** Records the topics that a script names, because it may be about to read them. */
  static void addUses(Actual cluster, ScriptFiles script) {
    String text = script.text().toLowerCase(Locale.ROOT);
    Set<String> words = new HashSet<>(List.of(text.split("[^\\w.-]+", -1)));
    cluster.topics().keySet().stream()
        .filter(topic -> words.contains(topic.toLowerCase(Locale.ROOT)))
        .forEach(topic -> cluster.uses().putIfAbsent(topic, "the SQL files name it"));
  }
}
