package io.milena.sql;

import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.recovery.SyncingFileSystem;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.concurrent.Future;
import org.apache.flink.core.fs.FileSystem;
import org.apache.flink.runtime.minicluster.MiniCluster;

/** Checks the embedded cluster from inside a process with the class path of the SQL server. */
final class EmbeddedFlinkProbe {

  private EmbeddedFlinkProbe() {}

  public static void main(String[] arguments) {
    try {
      run(Path.of(arguments[0]));
      System.exit(0);
    } catch (Exception | AssertionError failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }

  private static void run(Path directory) throws Exception {
    EmbeddedFlink flink = EmbeddedFlink.start(directory.resolve("flink.jks"), directory);
    flink.awaitStart();
    if (!(FileSystem.getUnguardedFileSystem(directory.toUri()) instanceof SyncingFileSystem)) {
      throw new AssertionError("Flink does not sync its checkpoints");
    }
    Field field = EmbeddedFlink.class.getDeclaredField("started");
    field.setAccessible(true);
    MiniCluster cluster = (MiniCluster) ((Future<?>) field.get(flink)).get();

    cluster.terminateTaskManager(0).get();
    while (freeSlots(cluster) > 0) {
      Thread.onSpinWait();
    }

    if (!flink.repair() || cluster.getResourceOverview().get().getNumberTaskManagers() != 1) {
      throw new AssertionError("The TaskManager was not replaced");
    }
  }

  private static int freeSlots(MiniCluster cluster) throws Exception {
    return cluster.getResourceOverview().get().getNumberFreeSlots();
  }
}
