package io.milena.cli.connect.local;

import io.milena.cli.DataDirectory;
import io.milena.cli.Installation;
import io.milena.cli.launch.BackgroundProcess;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.files.AtomicFileWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.apache.kafka.common.utils.Utils;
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

  BackgroundProcess process() {
    return new BackgroundProcess(
        "worker", directory().pid(), directory().ready(), directory().log(""));
  }

  /** Writes a properties file that only its owner can read. */
  void write(Path file, Map<String, String> settings, String comment) throws IOException {
    DataDirectory.checkOwnership(directory().path());
    Files.createDirectories(
        directory().path(),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    StringWriter text = new StringWriter();
    Utils.mkProperties(settings).store(text, comment);
    AtomicFileWriter.writeSecret(file, text.toString());
  }
}
