package io.milena.sql.remote;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.Map;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.runtime.execution.Environment;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobgraph.JobVertex;
import org.apache.flink.runtime.jobgraph.tasks.TaskInvokable;
import org.apache.flink.streaming.runtime.tasks.OneInputStreamTask;
import org.apache.flink.streaming.runtime.tasks.OperatorChain;
import org.apache.flink.streaming.runtime.tasks.SourceOperatorStreamTask;
import org.apache.flink.streaming.runtime.tasks.TwoInputStreamTask;
import org.apache.flink.table.data.RowData;
import org.apache.flink.util.SerializedValue;

/**
 * Flink's tasks, except that each first gives its process the context of the job. The classes are
 * public because Flink creates them by their names.
 */
public final class RemoteTasks {

  static final ConfigOption<String> JOB =
      ConfigOptions.key("milena.sql.job").stringType().noDefaultValue();

  private static final ConfigOption<Boolean> IS_WRITER =
      ConfigOptions.key("milena.sql.writer").booleanType().defaultValue(false);

  private static final Map<String, Class<? extends TaskInvokable>> REPLACEMENTS =
      Map.of(
          SourceOperatorStreamTask.class.getName(), Source.class,
          OneInputStreamTask.class.getName(), OneInput.class,
          TwoInputStreamTask.class.getName(), TwoInputs.class);

  private RemoteTasks() {}

  /**
   * Connects the tasks of a job to a coordinator. This changes neither their IDs nor their state.
   */
  static void install(JobGraph graph, JobCoordinator.Factory coordinator) throws IOException {
    for (JobVertex vertex : graph.getVertices()) {
      vertex.setInvokableClass(
          requireNonNull(REPLACEMENTS.get(vertex.getInvokableClassName()), vertex.getName()));
      vertex.getConfiguration().set(JOB, coordinator.spec().id());
      if (vertex.getOperatorIDs().stream()
          .anyMatch(ids -> ids.getGeneratedOperatorID().equals(JobCoordinator.ID))) {
        vertex.getConfiguration().set(IS_WRITER, true);
        vertex.addOperatorCoordinator(new SerializedValue<>(coordinator));
      }
    }
  }

  /** Flink keeps an entry for each checkpoint until an operator with a handler acknowledges it. */
  private static void register(Environment task, OperatorChain<?, ?> operators) {
    if (task.getTaskConfiguration().get(IS_WRITER)) {
      operators.getOperatorEventDispatcher().registerEventHandler(JobCoordinator.ID, _ -> {});
    }
  }

  /** A task that reads a topic. */
  public static final class Source extends SourceOperatorStreamTask<RowData> {
    public Source(Environment task) throws Exception {
      super(TaskProcess.join(task));
    }

    @Override
    public void init() throws Exception {
      super.init();
      register(getEnvironment(), operatorChain);
    }
  }

  /** A task after a shuffle. */
  public static final class OneInput extends OneInputStreamTask<RowData, RowData> {
    public OneInput(Environment task) throws Exception {
      super(TaskProcess.join(task));
    }

    @Override
    public void init() throws Exception {
      super.init();
      register(getEnvironment(), operatorChain);
    }
  }

  /** A task that joins two inputs. */
  public static final class TwoInputs extends TwoInputStreamTask<RowData, RowData, RowData> {
    public TwoInputs(Environment task) throws Exception {
      super(TaskProcess.join(task));
    }

    @Override
    public void init() throws Exception {
      super.init();
      register(getEnvironment(), operatorChain);
    }
  }
}
