package io.milena.sql.flink;

import io.milena.sql.bridge.FlinkRoutines;
import io.milena.sql.bridge.OperatorWrapper;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.model.Names;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.SqlParserException;
import org.apache.flink.table.api.Table;
import org.apache.flink.table.api.TableException;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.table.data.RowData;

/**
 * Plans one query. Calcite keeps state in thread-local variables, so a planner must be used only by
 * the thread that created it.
 */
public final class JobPlanner {

  /** The UID of the operator that writes the results. It has one task. */
  public static final String WRITER_UID = "output";

  private static final String OUTPUT = "$output";

  private static volatile boolean hasPlanned;

  private final Translation translation;
  private final JobContext context;
  private final StreamExecutionEnvironment environment;
  private final StreamTableEnvironment tables;
  private final JobCatalog catalog = new JobCatalog();

  @SuppressWarnings("deprecation") // The replacement of registerCatalog cannot take an instance.
  private JobPlanner(JobContext context, Offsets offsets, Map<String, String> overrides) {
    this.translation = context.translation();
    this.context = context;
    boolean isBatch = translation.mode() == Mode.ONE_SHOT;
    Map<String, String> settings = settings(isBatch);
    settings.putAll(ErasingStateBackend.settings(translation));
    settings.putAll(overrides);
    if (!isBatch) {
      CachingStateBackend.install(settings);
    }
    Configuration configuration = Configuration.fromMap(settings);
    environment = new StreamExecutionEnvironment(configuration);
    tables =
        StreamTableEnvironment.create(
            environment,
            EnvironmentSettings.newInstance().withConfiguration(configuration).build());
    tables.registerCatalog(JobCatalog.NAME, catalog);
    tables.useCatalog(JobCatalog.NAME);
    for (Scan scan : translation.scans()) {
      catalog.addSource(
          scan.name(),
          TopicSource.schema(scan, context.flink()),
          switch (scan.kind()) {
            case RECORDS, CHANGELOG -> new TopicSource(scan, context, offsets, isBatch);
            case SNAPSHOT, LOOKUP ->
                new CurrentRowsSource(
                    scan,
                    Rows.of(context.flink(), scan.definition().scannedColumns()),
                    context.id());
          });
    }
    String jobId = context.id();
    FlinkRoutines.register(tables, translation, () -> JobContext.of(jobId));
  }

  private static Map<String, String> settings(boolean isBatch) {
    Map<String, String> settings = new HashMap<>();
    settings.put("execution.runtime-mode", isBatch ? "batch" : "streaming");
    settings.put("parallelism.default", "1");
    settings.put("restart-strategy.type", "none");
    settings.put("jobmanager.scheduler", "Default");
    settings.put("pipeline.object-reuse", "true");
    // A thread wakes at this interval for each exchange, even while the query is idle.
    settings.put("execution.buffer-timeout.interval", "10 ms");
    settings.put("table.local-time-zone", "UTC");
    settings.put("table.dynamic-table-options.enabled", "false");
    if (isBatch) {
      settings.put("execution.batch-shuffle-mode", "ALL_EXCHANGES_PIPELINED");
      settings.put("table.optimizer.agg-phase-strategy", "ONE_PHASE");
    } else {
      // State on the heap would let one query exhaust the memory of all.
      settings.put("state.backend.type", "rocksdb");
      settings.put("state.backend.rocksdb.memory.managed", "false");
      // Each checkpoint adds a small file, which a read would search and a compaction soon
      // rewrites.
      settings.put("state.backend.rocksdb.use-bloom-filter", "true");
      settings.put(
          "state.backend.rocksdb.compression.per.level", "NO_COMPRESSION;SNAPPY_COMPRESSION");
    }
    return settings;
  }

  /** Plans a query whose rows are put into {@link JobContext#results}. */
  public static PlannedJob forClient(JobContext context, Offsets offsets) {
    return checked(() ->
        new JobPlanner(context, offsets, Map.of())
            .plan(
                UnaryOperator.identity(),
                new ClientSink(context.id(), outputRows(context)),
                _ -> {}));
  }

  /** Plans a query that writes to the topic of its {@link Translation#sink}. */
  public static PlannedJob forTopic(JobContext context, Offsets offsets, RunSettings runSettings) {
    TopicSink sink = new TopicSink(context, runSettings);
    return checked(() ->
        new JobPlanner(context, offsets, runSettings.settings())
            .plan(
                sink::encode,
                sink.create(),
                graph -> Stages.parallelize(graph, context.translation(), runSettings)));
  }

  /** Returns Flink's execution plan for a query. */
  public static String explain(JobContext context) {
    String text =
        checked(() ->
            new JobPlanner(context, new Offsets(Map.of(), Map.of()), Map.of()).query().explain());
    return text.substring(text.lastIndexOf("==") + 2).strip();
  }

  private static Rows outputRows(JobContext context) {
    return Rows.of(context.flink(), context.translation().output().columns());
  }

  private Table query() {
    return tables.sqlQuery(translation.sql());
  }

  private PlannedJob plan(
      UnaryOperator<DataStream<RowData>> encoding,
      Sink<RowData> sink,
      Consumer<StreamGraph> scaling) {
    catalog.addSink(
        OUTPUT,
        outputRows(context).sinkSchema(),
        new OutputSink(translation.output(), outputRows(context), encoding, sink));
    tables.createStatementSet().addInsert(Names.quote(OUTPUT), query()).attachAsDataStream();
    StreamGraph graph = environment.getStreamGraph();
    scaling.accept(graph);
    if (translation.mode() != Mode.ONE_SHOT) {
      OperatorWrapper.install(graph);
    }
    return new PlannedJob(graph.getJobGraph(), context);
  }

  private static <T> T checked(Supplier<T> planning) {
    try {
      if (hasPlanned) {
        return planning.get();
      }
      // Calcite's classes initialize each other, so two threads that load them could deadlock.
      synchronized (JobPlanner.class) {
        T result = planning.get();
        hasPlanned = true;
        return result;
      }
    } catch (TableException | ValidationException | SqlParserException rejected) {
      throw new StatementException(
          "Flink cannot run this query: " + StatementException.describe(rejected), rejected);
    }
  }
}
