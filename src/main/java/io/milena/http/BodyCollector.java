package io.milena.http;

import akka.japi.Pair;
import akka.stream.Attributes;
import akka.stream.Inlet;
import akka.stream.SinkShape;
import akka.stream.stage.AbstractGraphStageWithMaterializedValue;
import akka.stream.stage.AbstractInHandler;
import akka.stream.stage.GraphStageLogic;
import akka.stream.stage.TimerGraphStageLogic;
import akka.util.ByteString;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** A sink that collects a request body into one array, or fails with the error for the client. */
final class BodyCollector
    extends AbstractGraphStageWithMaterializedValue<
        SinkShape<ByteString>, CompletableFuture<byte[]>> {

  private static final Object PROGRESS_TIMER = "stalled";
  private static final Object TOTAL_TIMER = "too slow";

  /** The minimum number of bytes that must arrive in each interval until the body is complete. */
  private static final int PROGRESS_BYTES = 4 * 1024;

  private static final Duration TOTAL = Duration.ofMinutes(10);

  /** The initial buffer size for a body with a declared length, unless the body is smaller. */
  private static final int FIRST_BYTES = 256 * 1024;

  private final int expectedBytes;
  private final int maxBytes;
  private final Duration progress;
  private final Bodies.Share share;
  private final Inlet<ByteString> in = Inlet.create("Collected.in");

  /**
   * Creates a sink.
   *
   * @param expectedBytes the declared length, or 0 if it is unknown
   * @param maxBytes the maximum body size
   * @param progress the interval within which the upload must make progress
   * @param share the memory share, which grows with the array
   */
  BodyCollector(int expectedBytes, int maxBytes, Duration progress, Bodies.Share share) {
    this.expectedBytes = expectedBytes;
    this.maxBytes = maxBytes;
    this.progress = progress;
    this.share = share;
  }

  @Override
  public SinkShape<ByteString> shape() {
    return SinkShape.of(in);
  }

  @Override
  public Pair<GraphStageLogic, CompletableFuture<byte[]>> createLogicAndMaterializedValuePair(
      Attributes attributes) {
    CompletableFuture<byte[]> whole = new CompletableFuture<>();
    return new Pair<>(new Logic(whole), whole);
  }

  private final class Logic extends TimerGraphStageLogic {

    private final CompletableFuture<byte[]> whole;
    private byte[] bytes = {};
    private int count;
    private int countBefore;

    Logic(CompletableFuture<byte[]> whole) {
      super(BodyCollector.this.shape());
      this.whole = whole;
      setHandler(
          in,
          new AbstractInHandler() {
            @Override
            public void onPush() {
              take(grab(in));
            }

            @Override
            public void onUpstreamFinish() {
              finish();
            }

            @Override
            public void onUpstreamFailure(Throwable failure) {
              fail(failure);
            }
          });
    }

    @Override
    public void preStart() {
      scheduleAtFixedRate(PROGRESS_TIMER, progress, progress);
      scheduleOnce(TOTAL_TIMER, TOTAL);
      pull(in);
    }

    @Override
    public void onTimer(Object key) {
      if (key.equals(TOTAL_TIMER)) {
        fail(
            new HttpFailure(
                408,
                408,
                "the body took longer than %d minutes: send it in smaller parts"
                    .formatted(TOTAL.toMinutes())));
      } else if (count - countBefore < PROGRESS_BYTES) {
        fail(
            new HttpFailure(
                408,
                408,
                "the body stalled after %d bytes: at least %d must arrive every %d seconds"
                    .formatted(count, PROGRESS_BYTES, progress.toSeconds())));
      }
      countBefore = count;
    }

    /** Fails the result if the connection closed before the body was complete. */
    @Override
    public void postStop() {
      if (!whole.isDone()) {
        whole.completeExceptionally(
            HttpFailure.badRequest("the connection closed before the body was complete"));
      }
    }

    private void take(ByteString part) {
      int length = part.length();
      if (length > maxBytes - count) {
        fail(
            new HttpFailure(
                413, 413, "the body exceeds the maximum of %d bytes".formatted(maxBytes)));
        return;
      }
      if (count + length > bytes.length && !grow(count + length)) {
        return;
      }
      for (ByteBuffer piece : part.getByteBuffers()) {
        int size = piece.remaining();
        piece.get(bytes, count, size);
        count += size;
      }
      pull(in);
    }

    /**
     * Grows the buffer.
     *
     * @return false if no memory is available, in which case the stage has failed
     */
    private boolean grow(int least) {
      boolean isKnown = expectedBytes > 0;
      int most = isKnown ? Math.max(expectedBytes, least) : maxBytes;
      int size = Math.min(most, Math.max(isKnown ? FIRST_BYTES : 0, 2 * least));
      try {
        share.resize(size);
      } catch (HttpFailure full) {
        fail(full);
        return false;
      }
      bytes = Arrays.copyOf(bytes, size);
      return true;
    }

    private void finish() {
      byte[] all = count == bytes.length ? bytes : Arrays.copyOf(bytes, count);
      share.resize(count);
      completeStage();
      whole.complete(all);
    }

    private void fail(Throwable failure) {
      cancelStage(failure);
      whole.completeExceptionally(failure);
    }
  }
}
