package io.milena.share.http;

import io.milena.common.notation.NewRecord;
import io.milena.common.notation.Utf8;
import io.milena.http.HttpFailure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Where the reply to a request is sent, in the headers that Spring for Apache Kafka uses.
 *
 * @param partition the reply partition, or {@link #ANY_PARTITION}
 * @param correlationId the bytes by which the requester recognizes the reply; may be empty
 */
record ReplyAddress(String topic, int partition, ByteBuffer correlationId) {

  static final int ANY_PARTITION = -1;

  /** The name of the topic, as UTF-8. */
  static final String TOPIC = "kafka_replyTopic";

  /** The partition, as a big-endian 32-bit number. */
  static final String PARTITION = "kafka_replyPartition";

  static final String CORRELATION_ID = "kafka_correlationId";

  /** The limit keeps receipts short, because they include the reply address. */
  static final int CORRELATION_ID_BYTES_MAX = 256;

  /** Returns the address in the headers of a request, or null if they have no valid one. */
  static @Nullable ReplyAddress of(Header[] headers) {
    ByteBuffer topicBytes = last(headers, TOPIC);
    String topic = topicBytes == null ? null : Utf8.decode(topicBytes);
    ByteBuffer partition = last(headers, PARTITION);
    ByteBuffer correlationId = last(headers, CORRELATION_ID);
    if (topic == null
        || !Topic.isValid(topic)
        || (partition != null
            && (partition.remaining() != Integer.BYTES || partition.getInt(0) < 0))
        || (correlationId != null && correlationId.remaining() > CORRELATION_ID_BYTES_MAX)) {
      return null;
    }
    return new ReplyAddress(
        topic,
        partition == null ? ANY_PARTITION : partition.getInt(0),
        correlationId == null ? ByteBuffer.allocate(0) : correlationId);
  }

  /** Returns the value of the last header with a name, or null if there is none. */
  static @Nullable ByteBuffer last(Header[] headers, String name) {
    for (int i = headers.length - 1; i >= 0; i--) {
      if (headers[i].key().equals(name)) {
        return Utils.wrapNullable(headers[i].value());
      }
    }
    return null;
  }

  /**
   * Rejects a record with a header that the node sets itself.
   *
   * @throws HttpFailure 400 if the record has one of these headers
   */
  static void rejectHeaders(NewRecord record, String... names) {
    for (Header header : record.headers()) {
      if (List.of(names).contains(header.key())) {
        throw HttpFailure.badRequest(
            "the node sets the header %s: omit it".formatted(header.key()));
      }
    }
  }

  /** Returns the headers that direct a worker's reply to this address. */
  List<Header> requestHeaders() {
    return List.of(
        new RecordHeader(TOPIC, Utils.utf8(topic)),
        new RecordHeader(PARTITION, ByteBuffer.allocate(Integer.BYTES).putInt(partition).array()),
        new RecordHeader(CORRELATION_ID, Utils.toArray(correlationId)));
  }

  /** Returns a worker's reply with the partition and the correlation ID of this address. */
  NewRecord address(NewRecord reply) {
    rejectHeaders(reply, CORRELATION_ID);
    if (reply.partition() != null) {
      throw HttpFailure.badRequest("the request determines the partition of its reply: omit it");
    }
    List<Header> headers = new ArrayList<>(reply.headers());
    if (correlationId.hasRemaining()) {
      headers.add(new RecordHeader(CORRELATION_ID, Utils.toArray(correlationId)));
    }
    return new NewRecord(
        partition == ANY_PARTITION ? null : partition,
        reply.timestampMs(),
        reply.key(),
        reply.value(),
        headers);
  }
}
