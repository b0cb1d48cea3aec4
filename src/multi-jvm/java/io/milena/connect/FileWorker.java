package io.milena.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/**
 * A standalone worker with the file connectors that watches an initially empty pipeline directory.
 */
public final class FileWorker implements AutoCloseable {

  final Path pipelines;
  final int port = FreePorts.next();
  private final Scripts scripts;
  private boolean isKilled;

  /** Starts the worker, with its files in the given directory. */
  public FileWorker(Path directory, String bootstrap) throws IOException, InterruptedException {
    pipelines = Files.createDirectories(directory.resolve("pipelines"));
    scripts =
        new Scripts(
            Map.of(
                "MILENA_BOOTSTRAP",
                bootstrap,
                "MILENA_PLUGINS",
                "target/test-plugins-files",
                "MILENA_CONNECT_DATA",
                directory.resolve("worker").toString()));
    scripts.run(0, "bin/milena connect install files");
    scripts.run(
        0,
        "bin/milena connect start --daemon --standalone --listen 127.0.0.1:%d --dir %s"
            .formatted(port, pipelines));
  }

  /** Kills the worker without letting it report that it leaves. */
  public void kill() throws IOException {
    Scripts.killWorker(pipelines.resolveSibling("worker"));
    isKilled = true;
  }

  @Override
  public void close() throws IOException, InterruptedException {
    if (isKilled) {
      return;
    }
    assertThat(scripts.run(0, "bin/milena connect stop")).startsWith("stopped");
  }
}
