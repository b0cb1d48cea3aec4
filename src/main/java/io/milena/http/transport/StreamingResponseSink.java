package io.milena.http.transport;

import akka.stream.Attributes;
import akka.stream.Inlet;
import akka.stream.SinkShape;
import akka.stream.stage.AbstractInHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import akka.util.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a streaming response on a connection that has been handed over: first the headers, then
 * each element as a chunk. It pulls the next element only after the socket has accepted the
 * previous one. Input from the peer is discarded, and a half-close is treated as a disconnect.
 */
public final class StreamingResponseSink extends GraphStage<SinkShape<ByteString>> {

  private static final Logger LOG = LoggerFactory.getLogger(StreamingResponseSink.class);
  private static final byte[] END_OF_CHUNK = {'\r', '\n'};
  private static final byte[] LAST_CHUNK = {'0', '\r', '\n', '\r', '\n'};

  private final HttpSocket socket;
  private byte[] head;
  private final Inlet<ByteString> in = Inlet.create("Endless.in");

  /**
   * Creates a sink. {@code head} is the status line and headers, which declare chunked encoding.
   */
  public StreamingResponseSink(HttpSocket socket, byte[] head) {
    this.socket = socket;
    this.head = head;
  }

  @Override
  public SinkShape<ByteString> shape() {
    return SinkShape.of(in);
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private final class Logic extends GraphStageLogic {

    private final OutgoingBytes outgoing = new OutgoingBytes();
    private boolean writing;
    private boolean finishing;

    Logic() {
      super(StreamingResponseSink.this.shape());
      setHandler(
          in,
          new AbstractInHandler() {
            @Override
            public void onPush() {
              ByteString chunk = grab(in);
              send(
                  ByteBuffer.wrap(size(chunk)),
                  chunk.asByteBuffer(),
                  ByteBuffer.wrap(END_OF_CHUNK));
            }

            @Override
            public void onUpstreamFinish() {
              if (!writing) {
                finish();
              }
            }

            @Override
            public void onUpstreamFailure(Throwable failure) {
              LOG.debug("Stream to {} failed: {}", socket.peer(), failure.toString());
              completeStage();
            }
          });
    }

    private static byte[] size(ByteString chunk) {
      return (Integer.toHexString(chunk.length()) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void preStart() {
      setKeepGoing(true);
      AsyncCallback<HttpSocket.Signal> signals = createAsyncCallback(this::on);
      socket.listen(signals::invoke);
      send(ByteBuffer.wrap(head));
      head = END_OF_CHUNK; // Release the headers, since there can be many streams.
      drop();
    }

    @Override
    public void postStop() {
      socket.close();
    }

    private void on(HttpSocket.Signal signal) {
      switch (signal) {
        case READABLE -> drop();
        case WRITABLE -> write();
        case EXPIRED -> completeStage();
        case HANDED_OVER, ENDING -> {}
      }
    }

    private void send(ByteBuffer... parts) {
      writing = true;
      outgoing.begin(parts);
      write();
    }

    private void write() {
      try {
        if (!writing || !outgoing.write(socket)) {
          return;
        }
        writing = false;
        if (finishing) {
          socket.finish();
        } else if (isClosed(in)) {
          finish();
        } else {
          pull(in);
        }
      } catch (IOException e) {
        LOG.debug("HTTP connection from {} closed: {}", socket.peer(), e.toString());
        completeStage();
      }
    }

    /** Sends the last chunk when the stream completes. */
    private void finish() {
      finishing = true;
      send(ByteBuffer.wrap(LAST_CHUNK));
    }

    private void drop() {
      try {
        if (socket.drop() < 0) {
          completeStage();
        } else {
          socket.awaitReadable();
        }
      } catch (IOException e) {
        completeStage();
      }
    }
  }
}
