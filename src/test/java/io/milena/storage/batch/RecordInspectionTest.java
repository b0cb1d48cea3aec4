package io.milena.storage.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.MemoryPlan;
import io.milena.node.Await;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RecordInspectionTest {

  private static final long WORK_NANOS_MAX = 10;

  /** A record of this size needs all the memory for validation. */
  private static final int RECORD_BYTES =
      (int) (MemoryPlan.ofProcess().limitBytes(HeapPart.VALIDATION) / 64);

  private final AtomicLong nanos = new AtomicLong();

  @Test
  void waitingForMemoryDoesNotCountAsWork() throws Exception {
    FutureTask<Boolean> isSecondValid = new FutureTask<>(() -> isValid(2, () -> {}));

    boolean isFirstValid =
        isValid(
            1,
            () -> {
              Thread second = Thread.ofPlatform().start(isSecondValid);
              Await.until(() -> second.getState() == Thread.State.WAITING, "the wait for memory");
              nanos.addAndGet(2 * WORK_NANOS_MAX);
            });

    assertThat(isFirstValid).isTrue();
    assertThat(isSecondValid.get()).isTrue();
  }

  @Test
  void workAddsUpAcrossRecords() {
    assertThat(isValid(2, () -> nanos.addAndGet(WORK_NANOS_MAX))).isTrue();
    assertThat(isValid(3, () -> nanos.addAndGet(WORK_NANOS_MAX))).isFalse();
  }

  private boolean isValid(int count, Runnable work) {
    SimpleRecord[] records = new SimpleRecord[count];
    Arrays.fill(records, new SimpleRecord(new byte[RECORD_BYTES]));
    var rule =
        new RecordInspection.Rule() {
          @Override
          public boolean needs(String header) {
            return false;
          }

          @Override
          public @Nullable String fault(
              @Nullable ByteBuffer key, @Nullable ByteBuffer value, Header[] headers) {
            work.run();
            return null;
          }
        };
    MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, records);
    return RecordInspection.validate(batch, rule, nanos::get, WORK_NANOS_MAX) == null;
  }
}
