package io.milena.http.produce;

import org.apache.kafka.common.protocol.Errors;

/**
 * The result of producing one record.
 *
 * @param partition the target partition, or -1 if none was chosen
 * @param offset the record's offset, or -1 on error
 * @param timestampMs the record's timestamp
 * @param error NONE if the record was acknowledged
 * @param message the error details, or empty on success
 */
public record ProduceResult(
    int partition, long offset, long timestampMs, Errors error, String message) {

  public static ProduceResult rejected(int partition, Errors error, String message) {
    return new ProduceResult(partition, -1, -1, error, message);
  }
}
