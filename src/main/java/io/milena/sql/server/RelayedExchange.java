package io.milena.sql.server;

import io.milena.sql.http.RelayMessage;
import io.milena.sql.http.RelayMessage.Chunk;
import io.milena.sql.http.RelayMessage.Request;
import io.milena.sql.http.RelayMessage.Signal;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Objects;

/** A request that a node has authenticated and relayed. */
record RelayedExchange(Request request, NodeConnections node) implements Exchange {

  @Override
  public String resource() {
    return request.resource();
  }

  @Override
  public String accept() {
    return request.accept();
  }

  @Override
  public InputStream body() {
    return new ByteArrayInputStream(request.body());
  }

  @Override
  public boolean detectsDisconnectWithoutData() {
    return true;
  }

  @Override
  public OutputStream respond(int status, boolean isDelimited) {
    return new ResponseBody(status, isDelimited);
  }

  /** Sends a chunk when its buffer is full, when it is flushed, and when it is closed. */
  private final class ResponseBody extends OutputStream {
    private final int status;
    private final boolean isDelimited;
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private long sequence;
    private boolean isClosed;

    ResponseBody(int status, boolean isDelimited) {
      this.status = status;
      this.isDelimited = isDelimited;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      for (int written = 0; written < length; ) {
        if (buffer.size() == Chunk.BYTES_MAX) {
          flush();
        }
        int count = Math.min(length - written, Chunk.BYTES_MAX - buffer.size());
        buffer.write(bytes, offset + written, count);
        written += count;
      }
    }

    @Override
    public void flush() throws IOException {
      send(false);
    }

    @Override
    public void close() throws IOException {
      if (!isClosed) {
        send(true);
      }
    }

    private void send(boolean isLast) throws IOException {
      if (isClosed) {
        throw new IOException("the response has ended");
      }
      // A chunk that fails ends the response, so that the client cannot miss rows unnoticed.
      isClosed = true;
      Chunk chunk =
          new Chunk(
              request.id(), sequence++, (short) status, isDelimited, isLast, buffer.toByteArray());
      buffer.reset();
      RelayMessage response;
      do {
        response = node.call(chunk);
      } while (response == Signal.AGAIN);
      if (response != Signal.ACCEPTED) {
        throw new IOException("the client has disconnected");
      }
      isClosed = isLast;
    }
  }
}
