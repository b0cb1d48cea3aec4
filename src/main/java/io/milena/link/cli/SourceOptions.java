package io.milena.link.cli;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.common.files.PropertiesFile;
import io.milena.common.files.TextFile;
import io.milena.link.api.LinkRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which the nodes connect to the source of a link. */
final class SourceOptions {

  @Option(
      names = "--from",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Comma-separated list of brokers of the cluster to copy from.")
  String from = "";

  @Option(
      names = "--source-config",
      paramLabel = "FILE",
      description = "Client properties file with the TLS and SASL settings for that cluster.")
  private @Nullable Path file;

  @Option(
      names = "--throttle",
      paramLabel = "BYTES",
      description = "The bytes per second that each node may copy. Default: 104857600.")
  private long bytesPerSecond = 100 << 20;

  /** Reads the settings. PEM files are included, because the nodes may run on other machines. */
  LinkRequest.Definition definition() {
    Map<String, String> settings = new HashMap<>();
    try {
      if (file != null) {
        settings.putAll(PropertiesFile.read(file));
      }
      includePem(settings, "ssl.truststore.", "certificates");
      includePem(settings, "ssl.keystore.", "certificate.chain", "key");
    } catch (IOException | IllegalArgumentException unreadable) {
      throw new CliException(
          ExitCode.USAGE, "--source-config: " + Failures.reason(unreadable), unreadable);
    }
    settings.put("bootstrap.servers", from);
    return new LinkRequest.Definition(settings, bytesPerSecond);
  }

  private static void includePem(Map<String, String> settings, String prefix, String... contents)
      throws IOException {
    String location =
        "PEM".equals(settings.get(prefix + "type")) ? settings.remove(prefix + "location") : null;
    if (location != null) {
      for (String content : contents) {
        settings.put(prefix + content, TextFile.read(Path.of(location)));
      }
    }
  }
}
