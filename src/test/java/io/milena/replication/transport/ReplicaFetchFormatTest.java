package io.milena.replication.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateResponse;
import io.milena.replication.DivergingEpoch;
import io.milena.replication.stream.LogEnd;
import io.milena.replication.stream.ReplicaFetchRequest;
import io.milena.replication.stream.ReplicaFetchRequest.Acknowledge;
import io.milena.replication.stream.ReplicaFetchRequest.Add;
import io.milena.replication.stream.ReplicaFetchRequest.Entry;
import io.milena.replication.stream.ReplicaFetchRequest.Hello;
import io.milena.replication.stream.ReplicaFetchRequest.Limits;
import io.milena.replication.stream.ReplicaFetchRequest.Open;
import io.milena.replication.stream.ReplicaFetchRequest.Position;
import io.milena.replication.stream.ReplicaFetchRequest.Remove;
import io.milena.replication.stream.ReplicaFetchResponse;
import io.milena.storage.segment.CompactionState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;

/** Tests that messages survive a round trip, and that malformed input causes no other failure. */
@Seeded
class ReplicaFetchFormatTest {

  private static final int SEEDS = 1_000;
  private static final List<Errors> ERRORS =
      List.of(Errors.NONE, Errors.OFFSET_OUT_OF_RANGE, Errors.KAFKA_STORAGE_ERROR);

  private final Random random = new Random(Seeds.single());

  @Test
  void requestsRoundTripOrFailCleanly() throws Exception {
    RequestCodec codec = new RequestCodec();
    for (int i = 0; i < SEEDS; i++) {
      ReplicaFetchRequest request = anyRequest();
      ByteBuffer body = codec.encode(request);
      boolean hasHello = request.hello() != null;
      assertThat(RequestCodec.decode(body.duplicate(), hasHello)).isEqualTo(request);
      try {
        for (Entry entry : RequestCodec.decode(corrupted(body), hasHello).entries()) {
          if (entry instanceof Open(_, _, Position position, _)) {
            assertThat(position.checkedStartOffset()).isBetween(0L, position.end().offset());
            assertThat(position.durableEndOffset()).isBetween(0L, position.end().offset());
          }
        }
      } catch (MalformedFrameException e) {
        assertThat(e).hasMessageMatching("\\S.*");
      }
    }
  }

  @Test
  void responsesRoundTripOrFailCleanly() throws Exception {
    ResponseCodec codec = new ResponseCodec();
    for (int i = 0; i < SEEDS; i++) {
      ReplicaFetchResponse response =
          i == 1 ? ReplicaFetchResponse.rejection(Errors.STALE_BROKER_EPOCH) : anyResponse();
      ByteBuffer body = body(codec, response);
      assertThat(ResponseCodec.decode(body.duplicate())).isEqualTo(response);
      try {
        ResponseCodec.decode(corrupted(body));
      } catch (MalformedFrameException e) {
        assertThat(e).hasMessageMatching("\\S.*");
      }
    }
  }

  @Test
  void layoutDoesNotChangeWithinAVersion() {
    List<Entry> entries =
        List.of(new Open(1, 200, new Position(3, 4, 3, new LogEnd(9, 2), 8), 0), new Remove(1));

    ByteBuffer request = new RequestCodec().encode(new ReplicaFetchRequest(null, 7, 1, entries));
    assertThat(Utils.toArray(request)).asHexString().isEqualTo("0E0206C8010308060A02030004");

    ReplicaFetchResponse.Entry entry =
        new ReplicaFetchResponse.Entry(
            1,
            200,
            3,
            9,
            4,
            3,
            Errors.NONE,
            null,
            CompactionState.of(5, 2, 1),
            MemoryRecords.readableRecords(ByteBuffer.wrap(new byte[] {-1})),
            new LogEnd(10, 3));
    ByteBuffer response =
        body(new ResponseCodec(), new ReplicaFetchResponse(Errors.NONE, 0, List.of(entry)));
    assertThat(Utils.toArray(response))
        .asHexString()
        .isEqualTo("0000000000000E01C8010A031208060A0401011404FF");
  }

  private static ByteBuffer body(ResponseCodec codec, ReplicaFetchResponse response) {
    PrivateResponse encoded = codec.encode(response, CompletableFuture::new);
    ByteBuffer target = ByteBuffer.allocate(encoded.memoryBytes() + encoded.recordsBytes());
    encoded.write(new ByteBufferAccessor(target));
    assertThat(target.hasRemaining()).isFalse();
    return target.flip();
  }

  private ByteBuffer corrupted(ByteBuffer body) {
    byte[] bytes = Utils.toArray(body);
    for (int i = random.nextInt(4); i >= 0; i--) {
      bytes[random.nextInt(Math.min(bytes.length, 60))] = (byte) random.nextInt();
    }
    return ByteBuffer.wrap(
        random.nextBoolean() ? bytes : Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)));
  }

  private long anyLong() {
    return random.nextLong() >>> random.nextInt(1, 64);
  }

  private int anyInt() {
    return random.nextInt() >>> random.nextInt(1, 32);
  }

  private ReplicaFetchRequest anyRequest() {
    Uuid id = new Uuid(random.nextLong(), random.nextLong());
    List<Entry> entries = new ArrayList<>();
    for (int i = random.nextInt(100); i > 0; i--) {
      int handle = anyInt() % ReplicaFetchFormat.HANDLES_MAX;
      long end = anyLong();
      Position position =
          new Position(
              anyInt(),
              Math.min(end, anyLong()),
              anyLong(),
              new LogEnd(end, anyInt() - 1),
              Math.min(end, anyLong()));
      entries.add(
          switch (random.nextInt(4)) {
            case 0 -> new Remove(handle);
            case 1 -> new Add(handle, id, anyInt());
            case 2 -> new Open(handle, anyInt(), position, anyLong());
            default -> new Acknowledge(handle, position, anyLong());
          });
    }
    return new ReplicaFetchRequest(
        random.nextBoolean()
            ? new Hello(id, anyInt(), anyInt(), new Limits(anyInt(), anyInt(), anyInt()))
            : null,
        anyLong(),
        anyLong(),
        entries);
  }

  private ReplicaFetchResponse anyResponse() {
    List<ReplicaFetchResponse.Entry> entries = new ArrayList<>();
    for (int i = random.nextInt(12); i > 0; i--) {
      byte[] records = new byte[random.nextInt(20_000) >> random.nextInt(20)];
      random.nextBytes(records);
      entries.add(
          new ReplicaFetchResponse.Entry(
              anyInt(),
              anyInt(),
              anyInt(),
              anyLong(),
              anyLong(),
              anyLong(),
              ERRORS.get(random.nextInt(ERRORS.size())),
              random.nextInt(4) == 0 ? new DivergingEpoch(anyInt() - 1, anyLong() - 1) : null,
              random.nextBoolean()
                  ? CompactionState.NONE
                  : CompactionState.of(anyLong(), anyLong(), anyInt()),
              MemoryRecords.readableRecords(ByteBuffer.wrap(records)),
              records.length == 0 ? null : new LogEnd(anyLong(), anyInt() - 1)));
    }
    return new ReplicaFetchResponse(Errors.NONE, anyLong(), entries);
  }
}
