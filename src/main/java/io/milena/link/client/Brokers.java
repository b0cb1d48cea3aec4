package io.milena.link.client;

import io.milena.link.NotReadyException;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The brokers of either cluster of a link. All failures are {@link KafkaException}s. */
public interface Brokers {

  /** Returns the IDs of the live brokers. */
  List<Integer> ids();

  /** Sends a request in the highest of some versions that the broker supports, and waits. */
  <T extends ApiMessage> T call(
      int broker, ApiMessage request, int oldestVersion, int newestVersion, Class<T> responseType);

  /** Sends a request in one version, and waits for the response. */
  default <T extends ApiMessage> T call(
      int broker, ApiMessage request, int version, Class<T> responseType) {
    return call(broker, request, version, version, responseType);
  }

  /**
   * Fetches from one partition and throws its error. Unless {@code maxBytes} is 0, the broker waits
   * a moment for records, which it may have to download from tiered storage.
   */
  default PartitionData fetch(
      int broker, TopicPartition partition, long offset, int maxBytes, IsolationLevel isolation) {
    FetchPartition position =
        new FetchPartition()
            .setPartition(partition.partition())
            .setFetchOffset(offset)
            .setPartitionMaxBytes(maxBytes);
    FetchRequestData request =
        new FetchRequestData()
            .setMinBytes(Math.min(1, maxBytes))
            .setMaxWaitMs(2_000)
            .setMaxBytes(maxBytes)
            .setIsolationLevel(isolation.id())
            .setTopics(
                List.of(
                    new FetchTopic().setTopic(partition.topic()).setPartitions(List.of(position))));
    FetchResponseData response = call(broker, request, 12, FetchResponseData.class);
    check(response.errorCode(), "read " + partition);
    if (response.responses().isEmpty()) {
      throw new NotReadyException("a quota delays the reads of " + partition);
    }
    PartitionData data = response.responses().getFirst().partitions().getFirst();
    check(data.errorCode(), "read offset " + offset + " of " + partition);
    return data;
  }

  /**
   * Throws the exception of an error code, unless that is NONE.
   *
   * @param operation the operation, phrased to follow "cannot"
   */
  static void check(short errorCode, String operation) {
    Errors error = Errors.forCode(errorCode);
    if (error != Errors.NONE) {
      throw error.exception("cannot %s: %s (%s)".formatted(operation, error.message(), error));
    }
  }
}
