package io.milena.cli.records;

import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import picocli.CommandLine.Option;

/** The producer options shared by all commands that send records. */
public final class ProducerOptions {

  @Option(
      names = {"-a", "--acks"},
      paramLabel = "ACKS",
      defaultValue = "all",
      description = "0, 1 or all. Default: ${DEFAULT-VALUE}.")
  private String acks = "all";

  @Option(
      names = {"-z", "--compression"},
      paramLabel = "TYPE",
      defaultValue = "none",
      description = "none, gzip, snappy, lz4 or zstd. Default: ${DEFAULT-VALUE}.")
  private String compression = "none";

  /**
   * Returns the options as producer settings. Idempotence is enabled only with acks=all, which it
   * requires.
   */
  public Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put(ProducerConfig.ACKS_CONFIG, acks);
    settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, compression);
    settings.put(
        ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
        Boolean.toString(acks.equals("all") || acks.equals("-1")));
    return settings;
  }
}
