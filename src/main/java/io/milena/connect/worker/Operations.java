package io.milena.connect.worker;

import io.milena.common.notation.InputException;
import io.milena.connect.dryrun.DryRun;
import io.milena.connect.dryrun.DryRunContext;
import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.Secrets;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.message.Verdict;
import io.milena.connect.pipeline.message.Verdict.Change;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.rest.errors.ConnectRestException;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.apache.kafka.connect.util.LoggingContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes {@link WorkerRequest}s. */
final class Operations {

  private static final Logger LOG = LoggerFactory.getLogger(Operations.class);

  private final DryRunContext worker;
  private final Herder herder;
  private final LocalRestClient rest;
  private final Connectors connectors;

  Operations(DryRunContext worker, LocalRestClient rest) {
    this.worker = worker;
    this.herder = worker.herder();
    this.rest = rest;
    connectors = new Connectors(herder, rest);
  }

  WorkerResponse handle(WorkerRequest request) throws InterruptedException {
    String name = request.subject();
    try {
      switch (request.action()) {
        case APPLY, DRY_RUN -> {
          boolean isDryRun = request.action() == WorkerRequest.Action.DRY_RUN;
          List<Verdict> verdicts = new ArrayList<>(apply(request.files(), isDryRun));
          verdicts.addAll(removeOthers(request.subject(), request.files(), isDryRun));
          return WorkerResponse.success(verdicts);
        }
        case DESCRIBE -> {
          return new WorkerResponse(
              200, "", List.of(), List.of(stored(name).describe()), List.of());
        }
        case EDIT, EDIT_DRY_RUN -> {
          return WorkerResponse.success(List.of(edit(request)));
        }
        case VERIFY, REPAIR -> {
          boolean repairs = request.action() == WorkerRequest.Action.REPAIR;
          return new WorkerResponse(
              200,
              "",
              List.of(),
              List.of(),
              new Verification(worker, connectors, repairs).of(existing(name)));
        }
        case RESTART -> {
          rest.call("POST", existing(name), "/restart?includeTasks=true", null);
          knownTopics(name).forgetUnmatched(worker.runtime(), worker.runtime().resolved(name));
        }
        case PAUSE -> herder.pauseConnector(existing(name));
        case RESUME -> herder.resumeConnector(existing(name));
        case RESET -> {
          connectors.reset(existing(name));
          knownTopics(name).clear();
        }
        case REMOVE -> {
          return WorkerResponse.success(List.of(remove(existing(name))));
        }
      }
      log(name, request.action() + " was requested");
      return WorkerResponse.success(List.of());
    } catch (ConnectRestException e) {
      return WorkerResponse.error(e.statusCode(), Causes.summary(e));
    } catch (RuntimeException failure) {
      LOG.warn("{} of {} failed", request.action(), name, failure);
      return WorkerResponse.error(500, Causes.summary(failure));
    }
  }

  /** Applies each file that has no errors, sources first. */
  List<Verdict> apply(List<PipelineFile> files, boolean isDryRun) throws InterruptedException {
    DryRun dryRun = new DryRun(worker);
    List<Verdict> verdicts = new ArrayList<>();
    for (Pipeline pipeline :
        files.stream()
            .map(file -> new Pipeline(file).translated(worker::hasConnector))
            .sorted(Comparator.comparing(Pipeline::readsTopics))
            .toList()) {
      boolean isOnly =
          files.stream().filter(file -> file.name().equals(pipeline.name())).count() == 1;
      verdicts.add(
          isOnly
              ? apply(pipeline, dryRun, isDryRun, false)
              : rejected(
                  pipeline,
                  "another file defines a pipeline with the same name: rename one of them"));
    }
    return verdicts;
  }

  private KnownTopics knownTopics(String name) {
    return new KnownTopics(worker.runtime(), name);
  }

  private StoredPipeline stored(String name) {
    return new StoredPipeline(worker, running(existing(name)));
  }

  private Verdict edit(WorkerRequest request) throws InterruptedException {
    PipelineFile file = request.files().getFirst();
    boolean isDryRun = request.action() == WorkerRequest.Action.EDIT_DRY_RUN;
    try {
      Pipeline edited = stored(file.name()).edit(file, request.subject());
      return apply(edited.translated(worker::hasConnector), new DryRun(worker), isDryRun, true);
    } catch (InputException denied) {
      return rejected(new Pipeline(file), String.valueOf(denied.getMessage()));
    }
  }

  private Verdict apply(Pipeline pipeline, DryRun dryRun, boolean isDryRun, boolean isEdit)
      throws InterruptedException {
    if (pipeline.settings().containsValue(Secrets.HIDDEN)) {
      return rejected(
          pipeline,
          "replace each %s with the actual value of the secret".formatted(Secrets.HIDDEN));
    }
    Map<String, String> running = running(pipeline.name());
    String home = running.getOrDefault(AppliedSettings.DIRECTORY, "");
    if (pipeline.file().directory().isEmpty() && !home.isEmpty()) {
      return rejected(
          pipeline,
          "a pipeline with this name is defined by a file in "
              + home
              + ": edit that file, or choose another name");
    }
    if (running.isEmpty() && !running(pipeline.declaredName()).isEmpty()) {
      return rejected(
          pipeline,
          "a pipeline named '%s' is running, and this file would start a second one: rename the file, or remove its 'name'"
              .formatted(pipeline.declaredName()));
    }
    Map<String, String> wanted = worker.connectorSettings(pipeline, running);
    AppliedSettings.keepHistory(running, wanted);
    if (isEdit && !home.isEmpty() && !running.equals(wanted)) {
      AppliedSettings.markEdited(wanted);
    }
    boolean isSame = running.equals(wanted) && pipeline.errors().isEmpty();
    DryRun.Result result = isSame && !isDryRun ? DryRun.Result.NONE : dryRun.of(pipeline, running);
    addUncopied(wanted, result.uncopiedTables());
    ExactCopy.request(wanted, result.tablesToCopy(), Uuid.randomUuid().toString());
    recordCreated(running, wanted, result.toCreate());
    Change change = running.isEmpty() ? Change.CREATED : Change.CHANGED;
    if (isSame) {
      change = Change.UNCHANGED;
    } else if (result.findings().stream()
        .anyMatch(each -> each.severity() == Finding.Severity.ERROR)) {
      change = Change.REJECTED;
    } else if (!isDryRun) {
      try {
        createSchemaHistory(wanted);
        connectors.configure(pipeline.name(), wanted);
      } catch (ConnectRestException e) {
        return rejected(pipeline, String.valueOf(e.getMessage()).replace('\n', ' '));
      }
      log(pipeline.name(), "Applied " + pipeline.file().fileName());
    }
    return new Verdict(
        pipeline.name(),
        pipeline.file().fileName(),
        change,
        change == Change.CHANGED
            ? Stream.concat(
                    AppliedSettings.differences(
                        running, wanted, new StoredPipeline(worker, running).secrets())
                        .stream(),
                    result.tablesToCopy().stream()
                        .map("the existing rows of %s are copied"::formatted))
                .toList()
            : List.of(),
        change == Change.CHANGED
            ? Stream.concat(result.findings().stream(), leftovers(running, wanted).stream())
                .toList()
            : result.findings(),
        isDryRun ? result.samples() : List.of());
  }

  /**
   * Creates Debezium's history topic as Debezium would, but with {@code durability=fsync}. Source
   * offsets that survive a power failure are unusable without the table definitions before them.
   */
  private void createSchemaHistory(Map<String, String> settings) throws InterruptedException {
    String topic = DebeziumSettings.ownHistoryTopic(settings).orElse(null);
    if (topic == null) {
      return;
    }
    Map<String, String> configs =
        Map.of(
            "cleanup.policy",
            "delete",
            "retention.ms",
            "-1",
            "retention.bytes",
            "-1",
            "durability",
            "fsync");
    try {
      worker
          .admin()
          .createTopics(
              List.of(new NewTopic(topic, Optional.of(1), Optional.empty()).configs(configs)))
          .all()
          .get();
    } catch (ExecutionException failure) {
      if (!(failure.getCause() instanceof TopicExistsException)) {
        LOG.warn(
            "Failed to create {} with durability=fsync. Set it manually once Debezium has created"
                + " the topic: {}",
            topic,
            failure.getMessage());
      }
    }
  }

  private static void addUncopied(Map<String, String> settings, List<String> tables) {
    if (!tables.isEmpty() && DebeziumSettings.copiesRowsOnce(settings)) {
      settings.merge(
          AppliedSettings.UNCOPIED_TABLES,
          String.join(", ", tables),
          (some, more) -> some + ", " + more);
    }
  }

  /**
   * A standalone worker forgets its connectors, so only the default names can show what is its own.
   */
  private void recordCreated(
      Map<String, String> running, Map<String, String> wanted, PostgresObjects toCreate) {
    if (DebeziumSettings.isPostgresSource(wanted)) {
      boolean mayHaveRun = running.isEmpty() && worker.settings() instanceof StandaloneConfig;
      toCreate
          .or(PostgresObjects.ownedBy(mayHaveRun ? wanted : running, worker.group()))
          .recordIn(wanted);
    }
  }

  private static List<Finding> leftovers(Map<String, String> before, Map<String, String> after) {
    return PostgresObjects.usedBy(before)
        .without(PostgresObjects.usedBy(after))
        .leftovers(before)
        .stream()
        .map(text -> new Finding(Finding.Step.CONNECTION, Finding.Severity.WARNING, 0, text))
        .toList();
  }

  private static Verdict rejected(Pipeline pipeline, String fault) {
    return new Verdict(
        pipeline.name(),
        pipeline.file().fileName(),
        Change.REJECTED,
        List.of(),
        Stream.of(Finding.Step.values())
            .map(step ->
                step == Finding.Step.SETTINGS
                    ? new Finding(step, Finding.Severity.ERROR, 0, fault)
                    : new Finding(step, Finding.Severity.SKIPPED, 0, "the settings were rejected"))
            .toList(),
        List.of());
  }

  /** Removes the connectors that came from a directory that no longer contains their file. */
  List<Verdict> removeOthers(String directory, List<PipelineFile> files, boolean isDryRun)
      throws InterruptedException {
    List<Verdict> verdicts = new ArrayList<>();
    for (String name : List.copyOf(herder.connectors())) {
      if (isFrom(name, directory) && files.stream().noneMatch(file -> file.name().equals(name))) {
        verdicts.add(
            isDryRun
                ? new Removal(worker, connectors, rest, name).preview()
                : delete(name, "Removed, because its file was deleted"));
      }
    }
    return verdicts;
  }

  private boolean isFrom(String name, String directory) {
    return !directory.isEmpty() && directory.equals(running(name).get(AppliedSettings.DIRECTORY));
  }

  private Verdict remove(String name) throws InterruptedException {
    String followed =
        worker.settings().originalsStrings().getOrDefault(WorkerDirectory.PIPELINES, "");
    if (isFrom(name, followed)) {
      throw new ConnectRestException(
          409,
          "the worker watches %s and would recreate %s: delete its file from that directory"
              .formatted(followed, name));
    }
    return delete(name, "Removed on request");
  }

  private Verdict delete(String name, String message) throws InterruptedException {
    knownTopics(name).clear();
    Verdict verdict = new Removal(worker, connectors, rest, name).run();
    log(
        name,
        message
            + "; "
            + (verdict.differences().isEmpty()
                ? "its offsets are kept"
                : String.join("; ", verdict.differences())));
    try (LoggingContext _ = WorkerLogs.of(name)) {
      verdict.findings().forEach(finding -> LOG.warn("{}", finding.text()));
    }
    return verdict;
  }

  /** Returns a connector's settings; empty if the connector does not exist. */
  Map<String, String> running(String name) {
    return connectors.running(name);
  }

  private String existing(String name) {
    if (running(name).isEmpty()) {
      throw new ConnectRestException(
          404,
          "there is no pipeline '%s': 'bin/milena connect status' lists the pipelines"
              .formatted(name));
    }
    return name;
  }

  private static void log(String pipeline, String text) {
    try (LoggingContext _ = WorkerLogs.of(pipeline)) {
      LOG.info("{}", text);
    }
  }
}
