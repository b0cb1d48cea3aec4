import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.table.api.TableEnvironment;

/**
 * Runs Flink SQL without Milena's code, with exactly-once checkpoints in RocksDB. The arguments are a directory and the parallelism.
 * Each line of the input is a statement, or {@code stop}, which cancels the last job. The response to each is a line.
 */
public final class PlainFlink {

  private PlainFlink() {}

  public static void main(String[] arguments) throws Exception {
    PrintStream answers = System.out;
    System.setOut(System.err); // for the log
    Map<String, String> settings = settings(Path.of(arguments[0]), arguments[1]);
    var configuration = new MiniClusterConfiguration.Builder()
        .setConfiguration(Configuration.fromMap(settings))
        .setNumSlotsPerTaskManager(Integer.parseInt(arguments[1]))
        .setCommonBindAddress("127.0.0.1")
        .build();
    try (MiniCluster cluster = new MiniCluster(configuration);
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      cluster.start();
      URI address = cluster.getRestAddress().get();
      settings.putAll(Map.of("execution.target", "remote", "rest.port", Integer.toString(address.getPort())));
      TableEnvironment tables = TableEnvironment.create(Configuration.fromMap(settings));
      JobClient job = null;
      for (String line; (line = input.readLine()) != null; ) {
        try {
          if (line.equals("stop")) {
            cluster.cancelJob(job.getJobID()).get();
            cluster.requestJobResult(job.getJobID()).get();
          } else {
            job = tables.executeSql(line).getJobClient().orElse(job);
          }
          answers.println("{}");
        } catch (RuntimeException rejected) {
          rejected.printStackTrace();
          answers.println("{\"error\": \"Flink has rejected the statement: see its output above\"}");
        }
      }
    }
  }

  private static Map<String, String> settings(Path directory, String parallelism) {
    Map<String, String> settings = new HashMap<>();
    settings.put("rest.address", "127.0.0.1");
    settings.put("rest.bind-address", "127.0.0.1");
    settings.put("rest.bind-port", "0");
    settings.put("parallelism.default", parallelism);
    settings.put("pipeline.object-reuse", "true");
    settings.put("table.local-time-zone", "UTC");
    settings.put("table.exec.sink.upsert-materialize", "NONE"); // Each result is keyed by its unique key.
    settings.put("table.exec.sink.require-on-conflict", "false");
    settings.put("state.backend.type", "rocksdb");
    settings.put("taskmanager.memory.managed.size", "512m");
    settings.put("io.tmp.dirs", directory.toString());
    settings.put("execution.checkpointing.dir", directory.toUri().toString());
    settings.put("execution.checkpointing.incremental", "true");
    // Results become visible as soon as with Milena's default commit.interval.ms.
    settings.put("execution.checkpointing.interval", "100 ms");
    settings.put("execution.checkpointing.min-pause", "100 ms");
    return settings;
  }
}
