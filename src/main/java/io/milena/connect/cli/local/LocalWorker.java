package io.milena.connect.cli.local;

import io.milena.cli.Installation;
import io.milena.cli.service.LocalService;
import io.milena.connect.pipeline.WorkerDirectory;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects a local worker by its data directory. */
final class LocalWorker {

  @Option(
      names = "--data",
      paramLabel = "DIR",
      defaultValue = "${env:MILENA_CONNECT_DATA}",
      description =
          "Directory for the worker's logs and credentials. Default: MILENA_CONNECT_DATA, or"
              + " 'connect-data' in the Milena directory.")
  private @Nullable Path data;

  WorkerDirectory directory() {
    return new WorkerDirectory(
        data == null
            ? Installation.current().stateDirectory("connect-data")
            : data.toAbsolutePath().normalize());
  }

  LocalService service() {
    return new LocalService("worker", "connect", directory());
  }
}
