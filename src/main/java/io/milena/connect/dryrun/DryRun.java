package io.milena.connect.dryrun;

import io.milena.connect.converters.RegistryUnavailableError;
import io.milena.pipeline.Causes;
import io.milena.pipeline.Finding;
import io.milena.pipeline.Finding.Severity;
import io.milena.pipeline.Finding.Step;
import io.milena.pipeline.Need;
import io.milena.pipeline.Pipeline;
import io.milena.pipeline.message.Verdict;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries pipelines that belong together, sources first: what those would write is what sinks are
 * tried with whose topics have nothing yet. A fault in one step keeps no other from being done.
 */
public final class DryRun {

  private static final Logger LOG = LoggerFactory.getLogger(DryRun.class);

  private final Workplace worker;
  private final boolean withRecords;
  private final List<ConsumerRecord<byte[], byte[]>> wouldBeWritten = new ArrayList<>();
  private final List<Need> needsOfSources = new ArrayList<>();

  /** What was found of one pipeline. */
  public record Result(List<Finding> findings, List<List<Verdict.Stage>> samples) {}

  private interface Check {
    void run() throws Exception;
  }

  /** Without records it does the first four steps, as before a pipeline is applied. */
  public DryRun(Workplace worker, boolean withRecords) {
    this.worker = worker;
    this.withRecords = withRecords;
  }

  /** Tries the next one. */
  public Result of(Pipeline pipeline) {
    if (pipeline.settings().isEmpty() && !pipeline.faults().isEmpty()) {
      List<Finding> findings = new ArrayList<>(pipeline.faults());
      EnumSet.range(Step.VALUES, Step.RECORDS)
          .forEach(step ->
              findings.add(new Finding(step, Severity.SKIPPED, 0, "the file cannot be read")));
      return new Result(findings, List.of());
    }
    Trial trial = new Trial(worker, pipeline);
    TopicsStep topics =
        new TopicsStep(
            trial, needsOfSources, wouldBeWritten, withRecords ? Severity.FAULT : Severity.WARNING);
    run(trial, Step.SETTINGS, new SettingsStep(trial)::run);
    run(trial, Step.VALUES, new ValuesStep(trial)::run);
    run(trial, Step.LOGIN, new LoginStep(trial)::run);
    if (trial.hasConnector()) {
      run(trial, Step.LOGIN, () -> Converters.checkRegistry(trial));
    }
    if (withRecords) {
      run(trial, Step.RECORDS, new RecordsStep(trial, wouldBeWritten)::run);
    }
    // Last, for only records show which topics a source writes to.
    run(trial, Step.TOPICS, topics::run);
    if (!trial.isSink()) {
      needsOfSources.addAll(Need.of(worker.group(), trial.settings, false));
    }
    return new Result(trial.findings(), trial.samples);
  }

  private void run(Trial trial, Step step, Check check) {
    if (!trial.hasConnector() && step != Step.SETTINGS && step != Step.TOPICS) {
      trial.add(step, Severity.SKIPPED, "", "it takes the connector");
      return;
    }
    try (LoaderSwap _ = worker.plugins().withClassLoader(trial.loader())) {
      check.run();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      trial.fault(step, "", "the worker is stopping");
    } catch (Exception | LinkageError | RegistryUnavailableError failure) {
      LOG.info("Step {} of the dry run of {} has failed", step, trial.pipeline.name(), failure);
      trial.fault(step, "", Causes.sentence(failure));
    }
  }
}
