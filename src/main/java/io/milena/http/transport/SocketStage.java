package io.milena.http.transport;

import akka.stream.Attributes;
import akka.stream.FlowShape;
import akka.stream.Inlet;
import akka.stream.Outlet;
import akka.stream.stage.AbstractInHandler;
import akka.stream.stage.AbstractOutHandler;
import akka.stream.stage.AsyncCallback;
import akka.stream.stage.GraphStage;
import akka.stream.stage.GraphStageLogic;
import akka.util.ByteString;
import io.milena.storage.segment.FileRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection as a flow of bytes: input elements are sent, and received bytes are emitted. It
 * reads only on demand and pulls the next element only after the socket has accepted the previous
 * one, so a peer that does not read holds just one element. A file region placeholder ({@link
 * FileSends}) is sent with {@code transferTo}.
 */
public final class SocketStage extends GraphStage<FlowShape<ByteString, ByteString>> {

  private static final Logger LOG = LoggerFactory.getLogger(SocketStage.class);

  /** The number of bytes of a file to send before yielding to other connections. */
  private static final int TURN_BYTES = 4 << 20;

  /**
   * The maximum size of an emitted element. Akka HTTP's parser recurses from one request to the
   * next, and a client may have pipelined thousands.
   */
  private static final int PIECE_BYTES = 16 * 1024;

  private final HttpSocket socket;
  private final Inlet<ByteString> in = Inlet.create("HttpSocket.in");
  private final Outlet<ByteString> out = Outlet.create("HttpSocket.out");

  public SocketStage(HttpSocket socket) {
    this.socket = socket;
  }

  @Override
  public FlowShape<ByteString, ByteString> shape() {
    return FlowShape.of(in, out);
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    return new Logic();
  }

  private final class Logic extends GraphStageLogic {

    private final OutgoingBytes outgoing = new OutgoingBytes();
    private @Nullable FileRegion region;
    private int regionSent;
    private boolean writing;
    private boolean lingering;
    private boolean handedOver;
    private boolean responded = true;
    private @Nullable ByteString early;

    Logic() {
      super(SocketStage.this.shape());
      setHandler(
          in,
          new AbstractInHandler() {
            @Override
            public void onPush() {
              begin(socket.inPlaceOf(grab(in)));
            }

            @Override
            public void onUpstreamFinish() {
              if (!writing) {
                linger();
              }
            }

            @Override
            public void onUpstreamFailure(Throwable failure) {
              LOG.debug("HTTP connection from {}: {}", socket.peer(), failure.toString());
              completeStage();
            }
          });
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              ByteString bytes = early;
              early = null;
              if (bytes == null) {
                read();
              } else {
                receive(bytes);
              }
            }

            @Override
            public void onDownstreamFinish(Throwable cause) {
              // No more input is needed, but the response may still be in flight.
            }
          });
    }

    @Override
    public void preStart() {
      setKeepGoing(true);
      AsyncCallback<HttpSocket.Signal> signals = createAsyncCallback(this::on);
      socket.listen(signals::invoke);
      pull(in);
    }

    @Override
    public void postStop() {
      if (handedOver) {
        socket.runSuccessor();
      } else {
        socket.close();
      }
    }

    private void on(HttpSocket.Signal signal) {
      switch (signal) {
        case READABLE -> {
          if (lingering) {
            drop();
          } else if (!isClosed(out) && isAvailable(out)) {
            read();
          } else if (socket.isWatched()) {
            watch();
          }
        }
        case WRITABLE -> write();
        case EXPIRED -> completeStage();
        case HANDED_OVER -> {
          if (!writing) {
            handOver();
          }
        }
        case ENDING -> {
          cancel(in);
          if (!writing) {
            end();
          }
        }
      }
    }

    private void read() {
      try {
        byte[] bytes = socket.read();
        if (bytes != null && bytes.length == 0) {
          // A busy client is often about to send, and yielding is cheaper than a wakeup.
          Thread.yield();
          bytes = socket.read();
        }
        if (bytes == null && socket.isStreaming()) {
          completeStage();
        } else if (bytes == null) {
          complete(out);
        } else if (bytes.length == 0) {
          socket.awaitReadable();
        } else {
          receive(ByteString.fromArrayUnsafe(bytes));
        }
      } catch (IOException e) {
        completeStage();
      }
    }

    private void receive(ByteString bytes) {
      if (responded) {
        responded = false;
        socket.headBegins();
      }
      if (bytes.length() > PIECE_BYTES) {
        early = bytes.drop(PIECE_BYTES);
        push(out, bytes.take(PIECE_BYTES));
      } else {
        push(out, bytes);
      }
    }

    /**
     * Reads ahead to detect a disconnect while a response is pending or streaming. A finite
     * response is still sent after a half-close.
     */
    private void watch() {
      if (early != null) {
        return;
      }
      try {
        byte[] bytes = socket.read();
        if (bytes == null) {
          if (socket.isStreaming()) {
            completeStage();
          }
        } else if (bytes.length == 0) {
          socket.awaitReadable();
        } else {
          early = ByteString.fromArrayUnsafe(bytes);
        }
      } catch (IOException e) {
        completeStage();
      }
    }

    private void begin(ByteString bytes) {
      if (socket.isStreaming()) {
        socket.awaitReadable();
      }
      responded = true;
      writing = true;
      region = socket.files().claim(bytes);
      regionSent = 0;
      if (region == null) {
        List<ByteBuffer> parts = new ArrayList<>(2);
        for (ByteBuffer part : bytes.getByteBuffers()) {
          parts.add(part);
        }
        outgoing.begin(parts.toArray(ByteBuffer[]::new));
      }
      write();
    }

    private void write() {
      if (!writing) {
        return;
      }
      try {
        if (region == null ? outgoing.write(socket) : writeRegion(region)) {
          writing = false;
          region = null;
          if (socket.isHandedOver()) {
            handOver();
          } else if (isClosed(in)) {
            end();
          } else {
            pull(in);
          }
        }
      } catch (IOException failure) {
        LOG.debug("HTTP connection from {} closed: {}", socket.peer(), failure.toString());
        completeStage();
      }
    }

    /** Completes this stage and the HTTP layer, but leaves the connection open. */
    private void handOver() {
      handedOver = true;
      completeStage();
    }

    private boolean writeRegion(FileRegion file) throws IOException {
      int turn = 0;
      while (regionSent < file.sizeInBytes()) {
        long sent = socket.transfer(file, regionSent, file.sizeInBytes() - regionSent);
        regionSent += (int) sent;
        turn += (int) sent;
        if (regionSent < file.sizeInBytes() && (sent == 0 || turn > TURN_BYTES)) {
          socket.awaitWritable();
          return false;
        }
      }
      return socket.flush();
    }

    private void end() {
      ByteString last = lingering ? null : socket.takeLast();
      if (last == null) {
        linger();
      } else {
        begin(last);
      }
    }

    /** Waits for the peer to close after everything is sent, so that it can read the response. */
    private void linger() {
      if (lingering) {
        return;
      }
      lingering = true;
      try {
        socket.finish();
        drop();
      } catch (IOException e) {
        completeStage();
      }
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
