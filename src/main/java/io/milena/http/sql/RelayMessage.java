package io.milena.http.sql;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A request or response of {@link SqlRelayApi}. It is encoded as a type byte, followed by the
 * record's components in the formats of {@link DataOutputStream}.
 */
@SuppressWarnings("ArrayRecordComponent") // Bodies are passed on without copying or comparing.
public sealed interface RelayMessage {

  /**
   * Registers a server, and waits for a client's request. The response is a {@link Request}, {@link
   * Signal#AGAIN} or a {@link Rejection}.
   *
   * @param server identifies the process
   * @param startMs when the process started, in milliseconds since the epoch
   */
  record Poll(UUID server, String service, long startMs) implements RelayMessage {}

  /**
   * An HTTP request whose client the node has authenticated.
   *
   * @param resource the method and the path, such as {@code POST /ksql}
   * @param accept the {@code Accept} header, or an empty string
   * @param isOperator whether the client has the same principal as the server
   */
  record Request(
      UUID id,
      KafkaPrincipal principal,
      boolean isOperator,
      String resource,
      String accept,
      byte[] body)
      implements RelayMessage {}

  /**
   * A part of the response to a {@link Request}, which is acknowledged with a {@link Signal}.
   *
   * @param sequence the number of earlier chunks. A chunk that is sent twice is ignored
   * @param isDelimited whether the body has one JSON value per line, rather than one in total
   */
  record Chunk(UUID id, long sequence, int status, boolean isDelimited, boolean isLast, byte[] data)
      implements RelayMessage {

    /** The maximum size of {@link #data}. */
    public static final int BYTES_MAX = 64 * 1024;
  }

  /** Explains why a server may not register. */
  record Rejection(String reason) implements RelayMessage {}

  /** The responses that have no content. */
  enum Signal implements RelayMessage {
    /** The chunk was accepted, and the server may send the next one. */
    ACCEPTED('A'),
    /** The wait has ended without a result, so the server must repeat its request. */
    AGAIN('W'),
    /** The client has disconnected, so the server must stop the query. */
    CANCELLED('X');

    private final char type;

    Signal(char type) {
      this.type = type;
    }
  }

  /** Returns the body of this message's frame. */
  default byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      switch (this) {
        case Poll poll -> {
          out.writeByte('P');
          writeId(out, poll.server());
          out.writeUTF(poll.service());
          out.writeLong(poll.startMs());
        }
        case Request request -> {
          out.writeByte('Q');
          writeId(out, request.id());
          out.writeUTF(request.principal().getPrincipalType());
          out.writeUTF(request.principal().getName());
          out.writeBoolean(request.isOperator());
          out.writeUTF(request.resource());
          out.writeUTF(request.accept());
          out.write(request.body());
        }
        case Chunk chunk -> {
          out.writeByte('C');
          writeId(out, chunk.id());
          out.writeLong(chunk.sequence());
          out.writeShort(chunk.status());
          out.writeBoolean(chunk.isDelimited());
          out.writeBoolean(chunk.isLast());
          out.write(chunk.data());
        }
        case Rejection rejection -> {
          out.writeByte('R');
          out.writeUTF(rejection.reason());
        }
        case Signal signal -> out.writeByte(signal.type);
      }
    } catch (IOException tooLong) {
      throw new UncheckedIOException(tooLong);
    }
    return bytes.toByteArray();
  }

  /**
   * Parses the remaining bytes of a buffer.
   *
   * @throws IOException if they are not a message
   */
  static RelayMessage decode(ByteBuffer body) throws IOException {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
    return switch (in.readByte()) {
      case 'P' -> new Poll(readId(in), in.readUTF(), in.readLong());
      case 'Q' ->
          new Request(
              readId(in),
              new KafkaPrincipal(in.readUTF(), in.readUTF()),
              in.readBoolean(),
              in.readUTF(),
              in.readUTF(),
              in.readAllBytes());
      case 'C' ->
          new Chunk(
              readId(in),
              in.readLong(),
              in.readShort(),
              in.readBoolean(),
              in.readBoolean(),
              in.readAllBytes());
      case 'R' -> new Rejection(in.readUTF());
      case 'A' -> Signal.ACCEPTED;
      case 'W' -> Signal.AGAIN;
      case 'X' -> Signal.CANCELLED;
      default -> throw new IOException("the message type is unknown");
    };
  }

  private static void writeId(DataOutputStream out, UUID id) throws IOException {
    out.writeLong(id.getMostSignificantBits());
    out.writeLong(id.getLeastSignificantBits());
  }

  private static UUID readId(DataInputStream in) throws IOException {
    return new UUID(in.readLong(), in.readLong());
  }
}
