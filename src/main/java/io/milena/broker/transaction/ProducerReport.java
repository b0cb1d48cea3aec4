package io.milena.broker.transaction;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One node's report on transactional producers.
 *
 * @param nowMs the node's wall-clock time, which the other times in the report must be compared
 *     with
 * @param producers the producers that the node coordinates and that have an open transaction or a
 *     known client
 * @param heldBack the partitions that the node leads and whose last stable offset is stalled
 */
public record ProducerReport(long nowMs, List<Producer> producers, List<HeldBack> heldBack) {

  private static final long NOT_OPEN = -1;

  /**
   * A transactional ID and its producer.
   *
   * @param sinceMs the start time of the transaction that is open or completing, or -1 if there is
   *     none
   * @param timeoutMs the time after which an open transaction is aborted
   * @param client the client, or null if the coordinator has not received a request from it yet
   */
  public record Producer(
      String transactionalId,
      long producerId,
      TransactionState state,
      long sinceMs,
      int timeoutMs,
      @Nullable Client client) {

    /** Creates an instance from the coordinator's stored state. */
    public static Producer of(TransactionRecord.Stored stored, @Nullable Client client) {
      TransactionMetadata it = stored.metadata();
      return new Producer(
          stored.transactionalId(),
          it.producerId(),
          it.state(),
          it.state().isIdle() ? NOT_OPEN : it.startTimestampMs(),
          it.timeoutMs(),
          client);
    }

    /** Returns whether a transaction is open or completing. */
    public boolean isOpen() {
      return sinceMs != NOT_OPEN;
    }
  }

  /**
   * The client that uses a transactional ID.
   *
   * @param id the client ID, or empty if the client sent none
   * @param host the address that the client connects from
   */
  public record Client(String id, String host) {
    @Override
    public String toString() {
      return "client '" + id + "' at " + host;
    }
  }

  /**
   * A partition in which {@code read_committed} consumers are waiting for a transaction to end.
   *
   * @param producerId the producer of the oldest open transaction in the partition
   * @param epoch the epoch of that producer
   * @param lastTimestampMs the timestamp of that producer's latest batch in the partition
   */
  public record HeldBack(
      TopicPartition partition, long producerId, short epoch, long lastTimestampMs) {}

  public ProducerReport {
    producers = List.copyOf(producers);
    heldBack = List.copyOf(heldBack);
  }

  /**
   * Serializes this report as a PRODUCER_REPORT response, version 0. The fields are:
   *
   * <ol>
   *   <li>the time (int64);
   *   <li>the number of producers (int32) and, for each, the transactional ID (UTF), producer ID
   *       (int64), state (int8), start time (int64), timeout (int32), whether the client is known
   *       (boolean) and, if so, its ID and host (UTF);
   *   <li>the number of partitions (int32) and, for each, the topic (UTF), partition (int32),
   *       producer ID (int64), epoch (int16) and last timestamp (int64).
   * </ol>
   */
  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeLong(nowMs);
      out.writeInt(producers.size());
      for (Producer producer : producers) {
        write(producer, out);
      }
      out.writeInt(heldBack.size());
      for (HeldBack each : heldBack) {
        out.writeUTF(each.partition().topic());
        out.writeInt(each.partition().partition());
        out.writeLong(each.producerId());
        out.writeShort(each.epoch());
        out.writeLong(each.lastTimestampMs());
      }
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  private static void write(Producer producer, DataOutputStream out) throws IOException {
    out.writeUTF(producer.transactionalId());
    out.writeLong(producer.producerId());
    out.writeByte(producer.state().id());
    out.writeLong(producer.sinceMs());
    out.writeInt(producer.timeoutMs());
    Client client = producer.client();
    out.writeBoolean(client != null);
    if (client != null) {
      out.writeUTF(client.id());
      out.writeUTF(client.host());
    }
  }

  /**
   * Deserializes the output of {@link #encode}.
   *
   * @throws IOException if the bytes are malformed
   */
  public static ProducerReport decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      long nowMs = in.readLong();
      List<Producer> producers = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        producers.add(readProducer(in));
      }
      List<HeldBack> heldBack = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        heldBack.add(
            new HeldBack(
                new TopicPartition(in.readUTF(), in.readInt()),
                in.readLong(),
                in.readShort(),
                in.readLong()));
      }
      return new ProducerReport(nowMs, producers, heldBack);
    } catch (IllegalArgumentException unknownState) {
      throw new IOException(unknownState);
    }
  }

  private static Producer readProducer(DataInputStream in) throws IOException {
    return new Producer(
        in.readUTF(),
        in.readLong(),
        TransactionState.ofId(in.readByte()),
        in.readLong(),
        in.readInt(),
        in.readBoolean() ? new Client(in.readUTF(), in.readUTF()) : null);
  }
}
