package io.milena.apply;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Plan;
import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.common.notation.Utf8;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints a plan and its results, as a diff or as JSON. */
final class Report {

  private static final int ERRORS_MAX = 20;

  private final Output output;
  private final Plan plan;
  private final String id;
  private final Set<Change> sent = Collections.newSetFromMap(new IdentityHashMap<>());
  private final IdentityHashMap<Change, CliException> failures = new IdentityHashMap<>();

  Report(Output output, Plan plan, String id) {
    this.output = output;
    this.plan = plan;
    this.id = id;
  }

  /** Returns what a change does, phrased to follow "cannot". */
  static String action(Change change) {
    return "%s %s '%s'".formatted(word(change.action()), change.kind(), change.name());
  }

  /** Returns the note about a check that fails only until an earlier change has been applied. */
  static String deferred(String what, String reason) {
    return "%s can be checked only after the changes before it (for now: %s)"
        .formatted(what, reason);
  }

  /** Fails with the first errors, if there are any. */
  static void requireNone(List<String> errors) {
    if (!errors.isEmpty()) {
      throw CliException.usage("nothing was changed:" + list(errors));
    }
  }

  private static String list(List<String> errors) {
    return errors.stream()
            .limit(ERRORS_MAX)
            .map(each -> "\n  " + Utf8.printable(each))
            .collect(Collectors.joining())
        + (errors.size() > ERRORS_MAX
            ? "\n  and %d more".formatted(errors.size() - ERRORS_MAX)
            : "");
  }

  private static String word(Change.Action action) {
    return action.name().toLowerCase(Locale.ROOT);
  }

  /** Prints the diff. With JSON, which follows the results, only the losses precede a prompt. */
  void preview() {
    plan.notes().forEach(note -> output.warning(Utf8.printable(note)));
    if (output.isJson()) {
      plan.changes()
          .forEach(
              change -> change.losses().forEach(loss -> output.note(action(change) + ": " + loss)));
      return;
    }
    Map<List<Object>, List<Change>> byResource = new LinkedHashMap<>();
    plan.changes()
        .forEach(each ->
            byResource
                .computeIfAbsent(List.of(each.kind(), each.name()), _ -> new ArrayList<>())
                .add(each));
    List<String> lines = new ArrayList<>();
    for (List<Change> changes : byResource.values()) {
      Change first = changes.getFirst();
      String sign =
          switch (first.action()) {
            case CREATE -> "+";
            case UPDATE -> "~";
            case DELETE -> "-";
          };
      lines.add(sign + " " + first.kind() + " " + first.name());
      changes.forEach(each -> each.details().forEach(detail -> lines.add("    " + detail)));
      changes.forEach(each -> each.losses().forEach(loss -> lines.add("    ! " + loss)));
    }
    lines.add(
        byResource.isEmpty()
            ? "no differences"
            : "plan %s: %d to create, %d to update, %d to delete"
                .formatted(
                    id,
                    count(byResource.values(), Change.Action.CREATE),
                    count(byResource.values(), Change.Action.UPDATE),
                    count(byResource.values(), Change.Action.DELETE)));
    lines.forEach(line -> output.line(Utf8.printable(line)));
  }

  private static long count(Collection<List<Change>> resources, Change.Action action) {
    return resources.stream().filter(changes -> changes.getFirst().action() == action).count();
  }

  void sent(List<Change> stage) {
    sent.addAll(stage);
  }

  void failed(Change change, CliException failure) {
    failures.put(change, failure);
  }

  /** Fails with the failures of the changes, if there are any. */
  void requireSuccess() {
    List<CliException> all =
        plan.changes().stream()
            .flatMap(each -> Stream.ofNullable(failures.get(each)))
            .distinct()
            .toList();
    if (!all.isEmpty()) {
      int exitCode = all.getFirst().exitCode();
      throw new CliException(
          // The exit code for invalid input promises that nothing was changed.
          exitCode == ExitCode.USAGE ? ExitCode.FAILURE : exitCode,
          "%d of %d changes were applied. Correct the cause, and repeat the command for the others:%s"
              .formatted(
                  sent.size() - failures.size(),
                  plan.changes().size(),
                  list(all.stream().map(each -> String.valueOf(each.getMessage())).toList())));
    }
  }

  /** Prints what has become of the changes. */
  void finish() {
    if (!output.isJson()) {
      if (!sent.isEmpty() && sent.size() == plan.changes().size() && failures.isEmpty()) {
        output.line("applied");
      }
      return;
    }
    ObjectNode report = Output.object().put("plan", id);
    ArrayNode changes = report.putArray("changes");
    for (Change change : plan.changes()) {
      CliException failure = failures.get(change);
      ObjectNode entry =
          changes
              .addObject()
              .put("action", word(change.action()))
              .put("kind", change.kind().toString())
              .put("name", change.name())
              .putPOJO("details", change.details())
              .putPOJO("losses", change.losses())
              .put(
                  "result",
                  failure != null ? "failed" : sent.contains(change) ? "applied" : "planned");
      if (failure != null) {
        entry.put("error", failure.getMessage());
      }
    }
    output.json(report);
  }
}
