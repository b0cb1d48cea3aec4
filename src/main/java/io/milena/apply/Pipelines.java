package io.milena.apply;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Change;
import io.milena.apply.plan.Export;
import io.milena.apply.plan.InternalTopics;
import io.milena.apply.plan.Kind;
import io.milena.apply.plan.Plan;
import io.milena.apply.plan.Step;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.connect.cli.Workers;
import io.milena.connect.cli.local.GroupOption;
import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.LiteralSecrets;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.Secrets;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.PipelineSettings;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.Verdict;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerResponse;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The pipelines of a worker group. A worker compares and applies them, as for {@code connect
 * apply}.
 */
final class Pipelines {

  /** The end of a line of settings whose secret a worker has hidden. */
  private static final Pattern HIDDEN =
      Pattern.compile("(?m)^(.+) = " + Pattern.quote(Secrets.HIDDEN) + "$");

  private final Workers workers;
  private final List<PipelineFile> files;

  Pipelines(GroupOption group, Connection connection, List<PipelineFile> files) {
    this.workers = Workers.of(group, connection);
    this.files = files;
  }

  /** Returns the worker groups that have run in a cluster. */
  static List<WorkerGroup> groups(Actual cluster) {
    return cluster.topics().keySet().stream()
        .flatMap(topic -> WorkerGroup.ofTopic(topic).stream())
        .distinct()
        .filter(group -> cluster.topics().containsKey(group.reports().topic()))
        .filter(group -> InternalTopics.exists(group, cluster))
        .toList();
  }

  /** A connector can have any name, so its file has the percent-encoding of that name. */
  static PipelineFile withDecodedName(PipelineFile file) {
    String name =
        Pattern.compile("(%\\p{XDigit}{2})+")
            .matcher(file.fileName())
            .replaceAll(run -> Matcher.quoteReplacement(URLDecoder.decode(run.group(), UTF_8)));
    return new PipelineFile(file.directory(), name, file.text());
  }

  static String encodedName(String pipeline) {
    return URLEncoder.encode(pipeline, UTF_8)
        .replace("+", "%20")
        .replace("*", "%2A")
        .replaceFirst("^\\.", "%2E");
  }

  private WorkerResponse request(
      WorkerRequest.Action action, String subject, List<PipelineFile> sent) {
    try {
      return workers.request(WorkerRequest.of(action, subject, sent));
    } catch (ExecutionException failure) {
      throw Failures.failed("send a request to a worker", failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(ExitCode.FAILURE, "interrupted", interrupted);
    }
  }

  /** Returns the settings of the running pipelines. A rejected file of the worker has none. */
  private Map<String, PipelineSettings> running() {
    Map<String, PipelineSettings> running = new TreeMap<>();
    for (PipelineStatus each : workers.overview().pipelines()) {
      try {
        running.put(
            each.name(),
            request(WorkerRequest.Action.DESCRIBE, each.name(), List.of()).settings().getFirst());
      } catch (CliException failure) {
        if (failure.exitCode() != ExitCode.NOT_FOUND) {
          throw failure;
        }
      }
    }
    return running;
  }

  /** Returns the texts of the running pipelines by their relative paths. */
  Map<String, String> export(Consumer<String> warnings) {
    Map<String, String> texts = new TreeMap<>();
    running()
        .forEach((name, settings) -> {
          String path = Directory.PIPELINES + "/" + encodedName(name) + ".properties";
          texts.put(path, withReferences(name, settings));
          if (HIDDEN.matcher(settings.text()).find()) {
            warnings.accept(
                path
                    + " has references in place of stored secrets: set their variables for the"
                    + " workers before you change it");
          }
        });
    return texts;
  }

  private static String withReferences(String name, PipelineSettings settings) {
    return HIDDEN
        .matcher(settings.text())
        .replaceAll(line ->
            Matcher.quoteReplacement(
                "%s = ${env:%s}"
                    .formatted(line.group(1), Export.variable(name + "_" + line.group(1)))));
  }

  /** Adds the pipelines that differ to a plan, which has the changes that precede them. */
  void plan(Plan plan, boolean prunes) {
    LiteralSecrets.reject(files);
    Map<String, PipelineSettings> running = running();
    List<PipelineFile> compared =
        files.stream().filter(file -> !isAsExported(file, running.get(file.name()))).toList();
    boolean hasEarlierChanges =
        plan.changes().stream().anyMatch(change -> change.action() != Change.Action.DELETE);
    if (!compared.isEmpty()) {
      for (Verdict verdict : request(WorkerRequest.Action.DRY_RUN, "", compared).pipelines()) {
        add(plan, verdict, running.containsKey(verdict.name()), hasEarlierChanges);
      }
    }
    files.forEach(file -> running.remove(file.name()));
    if (prunes) {
      running.forEach((name, settings) -> {
        if (settings.watched()) {
          plan.notes()
              .add(
                  "pipeline %s is not pruned: the worker watches %s"
                      .formatted(name, settings.directory()));
        } else {
          plan.changes()
              .add(
                  Change.deletion(
                      Kind.PIPELINE,
                      name,
                      "it stops, and a replication slot that it has created is dropped",
                      new Step.RemovePipeline()));
        }
      });
    }
  }

  /** The worker would add its defaults to a connector that was created through Connect's API. */
  private static boolean isAsExported(PipelineFile file, @Nullable PipelineSettings running) {
    return running != null && file.text().equals(withReferences(file.name(), running));
  }

  private void add(Plan plan, Verdict verdict, boolean exists, boolean hasEarlierChanges) {
    // Each clone of a repository has another path.
    List<String> details =
        verdict.differences().stream()
            .filter(line -> !line.startsWith(AppliedSettings.DIRECTORY))
            .toList();
    switch (verdict.change()) {
      case UNCHANGED, REMOVED -> {
        return;
      }
      case CHANGED, CREATED -> {
        if (exists && details.isEmpty()) {
          return;
        }
      }
      case REJECTED -> {
        if (!hasEarlierChanges
            || verdict.errors().stream().anyMatch(error -> error.step() != Finding.Step.TOPICS)) {
          verdict.errors().forEach(error -> plan.errors().add(error.in(path(verdict))));
          return;
        }
        plan.notes().add(Report.deferred("pipeline " + verdict.name(), verdict.errorSummary()));
      }
    }
    verdict.findings().stream()
        .filter(finding -> finding.severity() == Finding.Severity.WARNING)
        .forEach(finding -> plan.notes().add(finding.in(path(verdict))));
    PipelineFile file = file(verdict.name());
    plan.changes()
        .add(
            new Change(
                exists ? Change.Action.UPDATE : Change.Action.CREATE,
                Kind.PIPELINE,
                verdict.name(),
                details,
                List.of(),
                path(verdict),
                new Step.ApplyPipeline(file.text(), new Pipeline(file).readsTopics())));
  }

  private static String path(Verdict verdict) {
    return Directory.PIPELINES + "/" + verdict.fileName();
  }

  private PipelineFile file(String name) {
    return files.stream().filter(file -> file.name().equals(name)).findFirst().orElseThrow();
  }

  /** Applies one stage, and reports the changes that fail. */
  void send(List<Change> stage, BiConsumer<Change, CliException> failed) {
    ClusterWriter.each(
        stage,
        change -> {
          WorkerResponse response =
              change.step() instanceof Step.RemovePipeline
                  ? request(WorkerRequest.Action.REMOVE, change.name(), List.of())
                  : request(WorkerRequest.Action.APPLY, "", List.of(file(change.name())));
          for (Verdict verdict : response.pipelines()) {
            if (!verdict.errors().isEmpty()) {
              throw new CliException(ExitCode.FAILURE, verdict.errorSummary());
            }
          }
        },
        failed);
  }

  /** Records the topics that the pipelines of all groups use, and that the given files will use. */
  static void addUses(
      Actual cluster, Connection connection, GroupOption own, List<PipelineFile> files) {
    files.forEach(file -> addUses(cluster, own.group(), file));
    for (WorkerGroup group : groups(cluster)) {
      Pipelines pipelines = new Pipelines(GroupOption.of(group), connection, List.of());
      try {
        for (PipelineStatus each : pipelines.workers.overview().pipelines()) {
          each.topics().forEach(topic -> cluster.uses().putIfAbsent(topic, use(each.name())));
        }
        pipelines
            .running()
            .forEach((name, settings) ->
                addUses(
                    cluster, group, new PipelineFile("", name + ".properties", settings.text())));
      } catch (CliException failure) {
        if (failure.exitCode() != ExitCode.UNREACHABLE) {
          throw failure;
        }
        String reason = "a pipeline may use it, and " + failure.getMessage();
        cluster.topics().keySet().forEach(topic -> cluster.uses().putIfAbsent(topic, reason));
      }
    }
  }

  /** A worker reports a topic only after it has seen a record, so the settings count as well. */
  private static void addUses(Actual cluster, WorkerGroup group, PipelineFile file) {
    Map<String, String> settings = ConnectorSettings.of(new Pipeline(file), group, Set.of());
    Set<String> named = new HashSet<>();
    settings.keySet().stream()
        .filter(setting -> setting.contains("topic"))
        .forEach(setting -> named.addAll(Pipeline.items(settings, setting)));
    String prefix = settings.getOrDefault("topic.prefix", "");
    Predicate<String> isSelected = selection(settings.getOrDefault("topics.regex", ""));
    for (String topic : cluster.topics().keySet()) {
      if (named.contains(topic)
          || (!prefix.isEmpty() && topic.startsWith(prefix))
          || isSelected.test(topic)) {
        cluster.uses().putIfAbsent(topic, use(file.name()));
      }
    }
  }

  private static Predicate<String> selection(String regex) {
    try {
      return Pattern.compile(regex).asMatchPredicate();
    } catch (IllegalArgumentException _) {
      return _ -> false; // The worker rejects the file.
    }
  }

  private static String use(String pipeline) {
    return "pipeline %s uses it".formatted(pipeline);
  }
}
