package io.milena.connect.dryrun;

import io.milena.connect.converters.RegistryUnavailableError;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.Finding.Step;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.RequiredAcl;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.message.Verdict;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a set of related pipelines, sources first. A sink whose topics are still empty is tested
 * with the records that the sources would write. An error in one step does not prevent the other
 * steps from running.
 */
public final class DryRun {

  private static final Logger LOG = LoggerFactory.getLogger(DryRun.class);

  private final DryRunContext worker;

  private final List<ConsumerRecord<byte[], byte[]>> wouldBeWritten = new ArrayList<>();
  private final List<RequiredAcl> needsOfSources = new ArrayList<>();

  /**
   * The result for one pipeline.
   *
   * @param uncopiedTables the tables that the change adds without their existing rows
   * @param tablesToCopy the tables that the change adds, and whose rows the source must copy
   * @param toCreate the slot and the publication that the source will create
   */
  public record Result(
      List<Finding> findings,
      List<List<Verdict.Stage>> samples,
      List<String> uncopiedTables,
      List<String> tablesToCopy,
      PostgresObjects toCreate) {

    /** The result for a pipeline that was not checked. */
    public static final Result NONE =
        new Result(List.of(), List.of(), List.of(), List.of(), PostgresObjects.NONE);
  }

  private interface Check {
    void run() throws Exception;
  }

  /** Creates the checks, which are the same whether or not the pipelines are then applied. */
  public DryRun(DryRunContext worker) {
    this.worker = worker;
  }

  /**
   * Checks the next pipeline.
   *
   * @param running the settings of the connector that it would replace; empty if there is none
   */
  public Result of(Pipeline pipeline, Map<String, String> running) {
    if (pipeline.settings().isEmpty() && !pipeline.errors().isEmpty()) {
      List<Finding> findings = new ArrayList<>(pipeline.errors());
      EnumSet.range(Step.VALUES, Step.RECORDS)
          .forEach(step ->
              findings.add(new Finding(step, Severity.SKIPPED, 0, "the file cannot be read")));
      return new Result(findings, List.of(), List.of(), List.of(), PostgresObjects.NONE);
    }
    PipelineDryRun dryRun = new PipelineDryRun(worker, pipeline, running);
    TopicsStep topics = new TopicsStep(dryRun, needsOfSources, wouldBeWritten);
    run(dryRun, Step.SETTINGS, new SettingsStep(dryRun)::run);
    run(dryRun, Step.VALUES, new ValuesStep(dryRun)::run);
    run(dryRun, Step.CONNECTION, new ConnectionStep(dryRun)::run);
    if (dryRun.hasConnector()) {
      run(dryRun, Step.CONNECTION, () -> Converters.checkRegistry(dryRun));
    }
    run(dryRun, Step.RECORDS, new RecordsStep(dryRun, wouldBeWritten)::run);
    if (dryRun.hasFault(Step.RECORDS)) {
      dryRun.add(
          Step.RECORDS,
          Severity.WARNING,
          "",
          "if the pipeline will not process such records, set %s = false to skip this check"
              .formatted(SourceSamples.ALLOWED));
    }
    // This step runs last, because only the sample records show which topics a source writes to.
    run(dryRun, Step.TOPICS, topics::run);
    run(dryRun, Step.TOPICS, () -> SchemaHistoryCheck.run(dryRun));
    if (!dryRun.isSink()) {
      needsOfSources.addAll(RequiredAcl.of(worker.group(), dryRun.settings, false));
    }
    return new Result(
        dryRun.findings(),
        dryRun.samples,
        dryRun.uncopiedTables,
        dryRun.tablesToCopy,
        dryRun.toCreate);
  }

  private void run(PipelineDryRun dryRun, Step step, Check check) {
    if (!dryRun.hasConnector() && step != Step.SETTINGS && step != Step.TOPICS) {
      dryRun.add(step, Severity.SKIPPED, "", "the connector is not available");
      return;
    }
    try (LoaderSwap _ = worker.plugins().withClassLoader(dryRun.loader())) {
      check.run();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      dryRun.fault(step, "", "the worker is stopping");
    } catch (Exception | LinkageError | RegistryUnavailableError failure) {
      LOG.info("Step {} of the dry run of {} failed", step, dryRun.pipeline.name(), failure);
      dryRun.fault(step, "", Causes.summary(failure));
    }
  }
}
