package io.milena.connect.worker;

import java.util.Map;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.runtime.ConnectMetrics;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;

/** Creates the metrics that Connect's error handling requires, without a worker. */
final class WorkerMetrics {

  private WorkerMetrics() {}

  static ConnectMetrics create(String workerId) {
    return new ConnectMetrics(
        workerId,
        new StandaloneConfig(
            Map.of(
                "bootstrap.servers", "127.0.0.1:1",
                "key.converter", JsonConverter.class.getName(),
                "value.converter", JsonConverter.class.getName(),
                "offset.storage.file.filename", "unused",
                "metric.reporters", "")),
        Time.SYSTEM,
        "cluster");
  }
}
