package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.handler.MalformedFrameException;
import io.milena.replication.DivergingEpoch;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that messages survive a round trip and that malformed input is rejected without any other
 * failure.
 */
class ReplicaFetchFormatTest {
  private static final int SEEDS = 300;
  private static final int FILE_BYTES = 200_000;
  private static final Errors[] ERRORS = {
    Errors.NONE, Errors.OFFSET_OUT_OF_RANGE, Errors.KAFKA_STORAGE_ERROR
  };

  private FileChannel file;
  private byte[] content;

  @BeforeEach
  void open(@TempDir Path directory) throws Exception {
    content = new byte[FILE_BYTES];
    new Random(1).nextBytes(content);
    Path path = directory.resolve("content");
    Files.write(path, content);
    file = FileChannel.open(path, StandardOpenOption.READ);
  }

  @AfterEach
  void close() throws Exception {
    file.close();
  }

  @Test
  void requestsRoundTrip() throws Exception {
    for (long seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<String> written = new ArrayList<>();
      boolean poll = random.nextBoolean();
      ByteBuffer body = request(random, poll, written);
      Recording read = new Recording();
      ReplicaFetchRequestReader.read(body, poll, read);
      assertThat(read.reported).as("seed %d", seed).isEqualTo(written);
    }
  }

  @Test
  void corruptRequestsFailCleanly() {
    for (long seed = 0; seed < 20L * SEEDS; seed++) {
      Random random = new Random(seed);
      boolean poll = random.nextBoolean();
      ByteBuffer body = corrupted(request(random, poll, new ArrayList<>()), random);
      try {
        ReplicaFetchRequestReader.read(body, poll, new Recording());
        assertThat(body.hasRemaining()).as("seed %d", seed).isFalse();
      } catch (MalformedFrameException e) {
        assertThat(e).as("seed %d", seed).hasMessageMatching("\\S.*");
      }
    }
  }

  @Test
  void responsesRoundTrip() throws Exception {
    ReplicaFetchResponse response = new ReplicaFetchResponse();
    for (long seed = 0; seed < SEEDS; seed++) {
      List<String> written = new ArrayList<>();
      ByteBuffer body = response(response, new Random(seed), written);
      List<String> read = new ArrayList<>();
      assertThat(read(body, read)).isEqualTo(Errors.NONE);
      assertThat(read).as("seed %d", seed).isEqualTo(written);
    }
  }

  @Test
  void corruptResponsesFailCleanly() throws Exception {
    ReplicaFetchResponse response = new ReplicaFetchResponse();
    for (long seed = 0; seed < 5L * SEEDS; seed++) {
      Random random = new Random(seed);
      ByteBuffer body = corrupted(response(response, random, new ArrayList<>()), random);
      try {
        read(body, new ArrayList<>());
      } catch (MalformedFrameException e) {
        assertThat(e).as("seed %d", seed).hasMessageMatching("\\S.*");
      }
    }
  }

  @Test
  void errorResponseRoundTrips() throws Exception {
    ReplicaFetchResponse response = new ReplicaFetchResponse();
    response(response, new Random(1), new ArrayList<>());
    response.reject(Errors.STALE_BROKER_EPOCH);
    assertThat(response.recordsBytes()).isZero();
    assertThat(read(body(response), new ArrayList<>())).isEqualTo(Errors.STALE_BROKER_EPOCH);
  }

  private static ByteBuffer corrupted(ByteBuffer body, Random random) {
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    for (int i = random.nextInt(4); i >= 0; i--) {
      bytes[random.nextInt(Math.min(bytes.length, 60))] = (byte) random.nextInt();
    }
    return ByteBuffer.wrap(
        random.nextBoolean() ? bytes : Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)));
  }

  private static long anyLong(Random random) {
    return random.nextLong() >>> random.nextInt(1, 64);
  }

  private static int anyInt(Random random) {
    return random.nextInt() >>> random.nextInt(1, 32);
  }

  private static ByteBuffer request(Random random, boolean poll, List<String> written) {
    ReplicaFetchRequestWriter writer = new ReplicaFetchRequestWriter();
    Recording reported = new Recording();
    long nodeEpoch = anyLong(random);
    if (random.nextBoolean()) {
      Uuid cluster = new Uuid(random.nextLong(), random.nextLong());
      int requested = anyInt(random);
      int requester = anyInt(random);
      writer.beginWithHello(cluster, requested, requester, nodeEpoch);
      reported.hello(cluster, requested, requester);
    } else {
      writer.begin(nodeEpoch);
    }
    reported.nodeEpoch(nodeEpoch);
    if (poll) {
      int wait = anyInt(random);
      int bytes = anyInt(random);
      int ofPartition = anyInt(random);
      writer.poll(wait, bytes, ofPartition);
      reported.poll(wait, bytes, ofPartition);
    }
    for (int i = random.nextInt(100); i > 0; i--) {
      int handle = random.nextInt(ReplicaFetchFormat.HANDLES_MAX) >>> random.nextInt(24);
      switch (random.nextInt(4)) {
        case 0 -> {
          writer.removed(handle);
          reported.removed(handle);
        }
        case 1 -> {
          Uuid topic = new Uuid(random.nextLong(), random.nextLong());
          int partition = anyInt(random);
          writer.added(handle, topic, partition);
          reported.added(handle, topic, partition);
        }
        case 2 -> {
          byte version = (byte) random.nextInt();
          int leaderEpoch = anyInt(random);
          long end = anyLong(random);
          long start = end == 0 ? 0 : random.nextLong(end);
          long durable = end == 0 ? 0 : random.nextLong(end);
          int newest = anyInt(random) - 1;
          writer.position(handle, version, leaderEpoch, start, end, newest, durable);
          reported.position(handle, version, leaderEpoch, start, end, newest, durable);
        }
        default -> {
          long durable = anyLong(random);
          writer.durable(handle, durable);
          reported.durable(handle, durable);
        }
      }
    }
    written.addAll(reported.reported);
    return writer.body();
  }

  private ByteBuffer response(ReplicaFetchResponse response, Random random, List<String> written)
      throws IOException {
    response.begin();
    for (int i = random.nextInt(60); i > 0; i--) {
      int handle = anyInt(random);
      byte version = (byte) random.nextInt();
      int epoch = anyInt(random);
      long highWatermark = anyLong(random);
      long start = anyLong(random);
      Errors error = ERRORS[random.nextInt(ERRORS.length)];
      DivergingEpoch diverging =
          random.nextInt(4) == 0
              ? new DivergingEpoch(anyInt(random) - 1, anyLong(random) - 1)
              : null;
      BaseRecords region = null;
      byte[] bytes = {};
      if (random.nextInt(3) > 0) {
        int size = 1 + random.nextInt(random.nextBoolean() ? 500 : 20_000);
        int from = random.nextInt(FILE_BYTES - size);
        Region stretch = new Region(from, size);
        region = random.nextBoolean() ? stretch : RegionReader.read(stretch);
        bytes = Arrays.copyOfRange(content, from, from + size);
      }
      CompactionState compaction =
          random.nextBoolean()
              ? CompactionState.NONE
              : CompactionState.of(anyLong(random), anyLong(random), anyInt(random));
      CompactionState sent = compaction.equals(CompactionState.NONE) ? null : compaction;
      response.add(handle, version, epoch, highWatermark, start, error, diverging, sent, region);
      written.add(
          entry(handle, version, epoch, highWatermark, start, error, diverging, compaction, bytes));
    }
    return body(response);
  }

  private static String entry(
      int handle,
      byte version,
      int epoch,
      long highWatermark,
      long start,
      Errors error,
      DivergingEpoch diverging,
      CompactionState compaction,
      byte[] records) {
    return "%d v%d epoch %d, %d from %d, %s, %s, %s, %d bytes %x"
        .formatted(
            handle,
            version,
            epoch,
            highWatermark,
            start,
            error,
            diverging,
            compaction,
            records.length,
            Arrays.hashCode(records));
  }

  private static Errors read(ByteBuffer body, List<String> entries) throws MalformedFrameException {
    return ReplicaFetchResponseReader.read(
        body,
        (handle, version, epoch, highWatermark, start, error, diverging, compaction, records) -> {
          byte[] bytes = new byte[records.remaining()];
          records.get(bytes);
          entries.add(
              entry(
                  handle,
                  version,
                  epoch,
                  highWatermark,
                  start,
                  error,
                  diverging,
                  compaction,
                  bytes));
        });
  }

  /** Returns the response as it would be written to the network. */
  private static ByteBuffer body(ReplicaFetchResponse response) {
    int size = response.memoryBytes() + response.recordsBytes();
    ByteBuffer target = ByteBuffer.allocate(size);
    response.write(
        new ByteBufferAccessor(target) {
          @Override
          public void writeRecords(BaseRecords records) {
            target.put(((Region) records).bytes());
          }
        });
    assertThat(target.hasRemaining()).isFalse();
    return target.flip();
  }

  private final class Region implements FileRegion {
    private final int from;
    private final int size;

    Region(int from, int size) {
      this.from = from;
      this.size = size;
    }

    byte[] bytes() {
      return Arrays.copyOfRange(content, from, from + size);
    }

    @Override
    public long firstBatchBaseOffset() {
      return 0;
    }

    @Override
    public boolean isEmpty() {
      return size == 0;
    }

    @Override
    public int sizeInBytes() {
      return size;
    }

    @Override
    public int writeTo(TransferableChannel channel, int offset, int length) throws IOException {
      return (int) channel.transferFrom(file, from + (long) offset, length);
    }

    @Override
    public RecordsSend<?> toSend() {
      throw new UnsupportedOperationException();
    }
  }

  /** Records the contents of a request in order. */
  private static final class Recording implements ReplicaFetchRequestReader.Sink {
    final List<String> reported = new ArrayList<>();

    @Override
    public void hello(Uuid clusterId, int targetNodeId, int requesterNodeId) {
      reported.add("hello %s %d %d".formatted(clusterId, targetNodeId, requesterNodeId));
    }

    @Override
    public void nodeEpoch(long nodeEpoch) {
      reported.add("epoch " + nodeEpoch);
    }

    @Override
    public void poll(int maxWaitMs, int maxBytes, int partitionMaxBytes) {
      reported.add("poll %d %d %d".formatted(maxWaitMs, maxBytes, partitionMaxBytes));
    }

    @Override
    public void removed(int handle) {
      reported.add("removed " + handle);
    }

    @Override
    public void added(int handle, Uuid topicId, int partition) {
      reported.add("added %d %s %d".formatted(handle, topicId, partition));
    }

    @Override
    public void position(
        int handle,
        byte version,
        int leaderEpoch,
        long logStartOffset,
        long logEndOffset,
        int newestEpoch,
        long durableEndOffset) {
      assertThat(logStartOffset).isBetween(0L, logEndOffset);
      assertThat(durableEndOffset).isBetween(0L, logEndOffset);
      reported.add(
          "position %d v%d epoch %d, %d to %d in %d, kept %d"
              .formatted(
                  handle,
                  version,
                  leaderEpoch,
                  logStartOffset,
                  logEndOffset,
                  newestEpoch,
                  durableEndOffset));
    }

    @Override
    public void durable(int handle, long durableEndOffset) {
      reported.add("kept %d %d".formatted(handle, durableEndOffset));
    }
  }
}
