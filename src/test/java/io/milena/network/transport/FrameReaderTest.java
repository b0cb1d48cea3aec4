package io.milena.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.network.Produces;
import io.milena.network.handler.MalformedFrameException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that frames are reassembled however the network fragments them. */
class FrameReaderTest {
  private static final int SHARED_BYTES = 4096;
  private static final int FRAME_BYTES_MAX = 100_000;
  private static final int POOL_BYTES = 1 << 20;

  private final BufferPool pool = new BufferPool(POOL_BYTES);
  private final PooledBuffer shared = pool.acquireUncharged(SHARED_BYTES);
  private final List<byte[]> taken = new ArrayList<>();
  private final FrameReader frames = FrameReader.ofResponses(pool, FRAME_BYTES_MAX);

  @AfterEach
  void everythingIsGivenBack() {
    frames.drop();
    shared.release();
    assertThat(pool.outstanding()).isZero();
  }

  private void takeAll() throws MalformedFrameException {
    while (frames.hasNext()) {
      byte[] frame = new byte[frames.frameBytes()];
      frames.memory().bytes.duplicate().clear().get(frames.frameFrom(), frame);
      taken.add(frame);
      frames.advance();
    }
  }

  @Test
  void readsFramesSplitAtEveryPosition() throws Exception {
    List<byte[]> sent = List.of(Produces.records(1, 1), Produces.records(9, 2), new byte[300]);
    byte[] stream = stream(sent);
    for (int first = 1; first < stream.length; first++) {
      for (int second : new int[] {1, 2, 3, 4, 5, stream.length}) {
        taken.clear();
        int[] steps = {first, second, stream.length};
        int[] next = {0};
        feed(stream, () -> steps[Math.min(next[0]++, 2)]);
        assertThat(taken).containsExactlyElementsOf(sent);
      }
    }
  }

  @Test
  @Tag("slow")
  @Seeded
  void framesOfAnySizeInPiecesOfAnySize() throws Exception {
    for (long seed : Seeds.range(50)) {
      Random random = new Random(seed);
      List<byte[]> sent = new ArrayList<>();
      for (int i = random.nextInt(1, 30); i > 0; i--) {
        int sizeBytes =
            switch (random.nextInt(3)) {
              case 0 -> random.nextInt(1, 10);
              case 1 -> random.nextInt(1, 2 * SHARED_BYTES);
              default -> random.nextInt(1, FRAME_BYTES_MAX);
            };
        sent.add(Produces.records(sizeBytes, random.nextInt()));
      }
      taken.clear();
      int pieceMax = random.nextBoolean() ? 8 : 3 * SHARED_BYTES;
      feed(stream(sent), () -> random.nextInt(1, pieceMax));
      assertThat(taken).as("seed %d", seed).containsExactlyElementsOf(sent);
    }
  }

  /**
   * Received frames stay buffered until they are requested, as when an earlier request is still
   * pending.
   */
  @Test
  @Seeded
  void buffersFramesUntilRequested() throws Exception {
    for (long seed : Seeds.range(200)) {
      Random random = new Random(seed);
      List<byte[]> sent = new ArrayList<>();
      for (int i = random.nextInt(1, 30); i > 0; i--) {
        sent.add(Produces.records(random.nextInt(1, 2 * SHARED_BYTES), random.nextInt()));
      }
      taken.clear();
      Pieces source = new Pieces(stream(sent), () -> random.nextInt(1, 3 * SHARED_BYTES));
      while (taken.size() < sent.size()) {
        boolean isServed = random.nextBoolean();
        if (!frames.isWhole()) {
          frames.read(source, shared, SHARED_BYTES, isServed);
        }
        if (isServed) {
          takeAll();
        }
        frames.keep();
      }
      assertThat(taken).as("seed %d", seed).containsExactlyElementsOf(sent);
    }
  }

  @Test
  void frameWaitsForAvailableMemory() throws Exception {
    PooledBuffer all = pool.acquire(POOL_BYTES, "ana");
    FrameReader requests = FrameReader.ofRequests(pool, FRAME_BYTES_MAX);
    requests.chargeTo("ana");
    byte[] sent = Produces.records(2 * SHARED_BYTES, 1);
    Pieces source = new Pieces(stream(List.of(sent)), () -> SHARED_BYTES);
    requests.read(source, shared, SHARED_BYTES, true);
    assertThat(requests.hasNext()).isFalse();
    assertThat(requests.keep()).isFalse();
    assertThat(requests.keep()).as("still").isFalse();
    all.release();
    assertThat(requests.keep()).isTrue();
    while (!requests.hasNext()) {
      requests.read(source, shared, SHARED_BYTES, true);
    }
    byte[] frame = new byte[sent.length];
    requests.memory().bytes.duplicate().clear().get(requests.frameFrom(), frame);
    assertThat(frame).isEqualTo(sent);
    requests.advance();
    assertThat(requests.isEmpty()).isTrue();
  }

  @Test
  void rejectsInvalidFrameSizes() throws Exception {
    for (int size : new int[] {-1, Integer.MIN_VALUE, FRAME_BYTES_MAX + 1, Integer.MAX_VALUE}) {
      byte[] stream = ByteBuffer.allocate(8).putInt(size).putInt(1).array();
      frames.read(new Pieces(stream, () -> 8), shared, SHARED_BYTES, true);
      assertThatThrownBy(frames::hasNext)
          .isInstanceOf(MalformedFrameException.class)
          .hasMessageContaining(Integer.toString(size));
      frames.drop();
    }
  }

  @Test
  void detectsEndOfStream() throws Exception {
    Pieces ended = new Pieces(new byte[] {0, 0}, () -> 2);
    assertThat(frames.read(ended, shared, SHARED_BYTES, true)).isEqualTo(2);
    assertThat(frames.hasNext()).isFalse();
    frames.keep();
    assertThat(frames.read(ended, shared, SHARED_BYTES, true)).isEqualTo(-1);
    assertThat(frames.isEmpty()).isFalse();
  }

  private void feed(byte[] stream, IntSupplier pieceBytes) throws Exception {
    Pieces source = new Pieces(stream, pieceBytes);
    while (frames.read(source, shared, SHARED_BYTES, true) >= 0) {
      takeAll();
      frames.keep();
    }
  }

  private static byte[] stream(List<byte[]> bodies) {
    ByteBuffer all = ByteBuffer.allocate(bodies.stream().mapToInt(body -> 4 + body.length).sum());
    bodies.forEach(body -> all.putInt(body.length).put(body));
    return all.array();
  }

  /** A transport that delivers bytes in fragments. */
  private static final class Pieces implements Transport {
    private final ByteBuffer left;
    private final IntSupplier pieceBytes;

    Pieces(byte[] stream, IntSupplier pieceBytes) {
      this.left = ByteBuffer.wrap(stream);
      this.pieceBytes = pieceBytes;
    }

    private ByteBuffer piece() {
      int size = Math.min(pieceBytes.getAsInt(), left.remaining());
      ByteBuffer piece = left.slice(left.position(), size);
      return piece;
    }

    private int move(ByteBuffer piece, ByteBuffer target) {
      int size = Math.min(piece.remaining(), target.remaining());
      target.put(piece.slice(piece.position(), size));
      piece.position(piece.position() + size);
      left.position(left.position() + size);
      return size;
    }

    @Override
    public int read(ByteBuffer target) {
      return left.hasRemaining() ? move(piece(), target) : -1;
    }

    @Override
    public long read(ByteBuffer first, ByteBuffer rest) {
      if (!left.hasRemaining()) {
        return -1;
      }
      ByteBuffer piece = piece();
      return move(piece, first) + (long) (first.hasRemaining() ? 0 : move(piece, rest));
    }

    @Override
    public int write(ByteBuffer source) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long write(ByteBuffer[] sources) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long transferFrom(FileChannel file, long positionBytes, long countBytes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean hasPendingReads() {
      return false;
    }

    @Override
    public boolean flush() {
      return true;
    }

    @Override
    public boolean hasPendingWrites() {
      return false;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
