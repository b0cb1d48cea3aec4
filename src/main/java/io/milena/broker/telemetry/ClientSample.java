package io.milena.broker.telemetry;

import java.util.List;
import java.util.Map;

/**
 * One value that a client has pushed.
 *
 * @param name the OpenTelemetry name, such as {@code org.apache.kafka.producer.record.send.total}
 * @param isCounter whether the value is a monotonic sum since the client started
 * @param labels the attributes of the data point and of the client's resource
 */
public record ClientSample(
    String name, boolean isCounter, Map<String, String> labels, double value) {

  /** The heap that a label takes besides its characters: two strings and their map slots. */
  private static final int LABEL_BYTES = 96;

  /** The heap that a sample takes besides its labels and characters. */
  private static final int SAMPLE_BYTES = 128;

  /** Returns an upper estimate of the heap that this sample takes. */
  int heapBytes() {
    int bytes = SAMPLE_BYTES + Character.BYTES * name.length();
    for (Map.Entry<String, String> label : labels.entrySet()) {
      bytes +=
          LABEL_BYTES + Character.BYTES * (label.getKey().length() + label.getValue().length());
    }
    return bytes;
  }

  /**
   * The usable samples of a push.
   *
   * @param dropped the number of values that were too large or too many, or were neither a gauge
   *     nor a cumulative sum
   */
  record Push(List<ClientSample> samples, int dropped) {}
}
