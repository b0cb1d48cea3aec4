package io.milena.storage.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Batches;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Random;
import net.jpountz.xxhash.XXHashFactory;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the validation that precedes the mailbox of a replica. */
class PrevalidationTest {

  private static final long NOW = 1_700_000_000_000L;
  private static final BatchValidator DEFAULTS = new BatchValidator(LogConfig.DEFAULTS);

  private static BatchValidator validator(String name, String value) {
    return new BatchValidator(LogConfig.of(Map.of(name, value)));
  }

  private static MemoryRecords batch(String compression, byte[] value) {
    return Batches.batch()
        .compressed(Compression.of(compression).build())
        .of(new SimpleRecord(NOW + 1, value), new SimpleRecord(NOW, value));
  }

  private static MemoryRecords batch(String compression) {
    return batch(compression, new byte[] {1, 2, 3});
  }

  private static MemoryRecords copy(MemoryRecords records) {
    return MemoryRecords.readableRecords(ByteBuffer.wrap(Batches.copyOf(records)));
  }

  private static AppendOrigin prevalidated(BatchValidator validator, MemoryRecords records) {
    Prevalidation prevalidation = validator.prevalidate(records, NOW);
    assertThat(prevalidation).isNotNull();
    return AppendOrigin.CLIENT.withPrevalidation(prevalidation);
  }

  private static Errors error(BatchValidation validation) {
    return validation instanceof BatchValidation.Invalid(var outcome)
        ? outcome.error()
        : Errors.NONE;
  }

  @ParameterizedTest
  @CsvSource({
    "none, CreateTime",
    "gzip, CreateTime",
    "snappy, CreateTime",
    "lz4, CreateTime",
    "zstd, CreateTime",
    "none, LogAppendTime",
    "zstd, LogAppendTime"
  })
  void resultIsThatOfAFullValidationAtTheTimeOfTheAppend(String compression, String timestampType) {
    BatchValidator validator = validator("message.timestamp.type", timestampType);
    MemoryRecords records = batch(compression);
    MemoryRecords sent = copy(records);

    AppendOrigin origin = prevalidated(validator, records);

    assertThat(records).isEqualTo(sent);
    // A held append is validated again for each attempt.
    for (long appendMs : new long[] {NOW + 50, NOW + 90}) {
      assertThat(validator.validate(records, origin, appendMs))
          .isEqualTo(validator.validate(copy(sent), AppendOrigin.CLIENT, appendMs));
    }
  }

  @Test
  void everyChangedByteThatPassesHasTheResultOfAFullValidation() {
    MemoryRecords original = batch("none");
    for (int at = 0; at < original.sizeInBytes(); at++) {
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        ByteBuffer bytes = copy(original).buffer();
        bytes.put(at, (byte) (bytes.get(at) ^ (1 << bit)));
        BatchLayout.rewriteCrc(bytes, 0, bytes.limit());
        MemoryRecords changed = MemoryRecords.readableRecords(bytes);
        BatchValidation expected = DEFAULTS.validate(copy(changed), AppendOrigin.CLIENT, NOW);

        AppendOrigin origin =
            AppendOrigin.CLIENT.withPrevalidation(DEFAULTS.prevalidate(changed, NOW));

        assertThat(DEFAULTS.validate(changed, origin, NOW))
            .as("bit %d of byte %d", bit, at)
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void recordsAreNotReadAgain() {
    MemoryRecords records = batch("none");
    AppendOrigin origin = prevalidated(DEFAULTS, records);
    records.buffer().put(records.sizeInBytes() - 2, (byte) 9);

    assertThat(error(DEFAULTS.validate(records, origin, NOW))).isEqualTo(Errors.NONE);
    assertThat(error(DEFAULTS.validate(copy(records), origin, NOW)))
        .as("other bytes")
        .isEqualTo(Errors.CORRUPT_MESSAGE);
    assertThat(DEFAULTS.prevalidate(records, NOW)).isNull();
  }

  @Test
  void batchIsValidatedAgainAfterAChangeOfTheConfiguration() {
    MemoryRecords withoutKeys = batch("none");
    AppendOrigin origin = prevalidated(DEFAULTS, withoutKeys);

    assertThat(error(validator("cleanup.policy", "compact").validate(withoutKeys, origin, NOW)))
        .isEqualTo(Errors.INVALID_RECORD);
  }

  @ParameterizedTest
  @ValueSource(strings = {"gzip", "lz4", "zstd"})
  void extremeCompressionIsLeftToTheReplica(String compression) {
    MemoryRecords records = batch(compression, new byte[1 << 20]);

    assertThat(DEFAULTS.prevalidate(records, NOW)).isNull();
    assertThat(error(DEFAULTS.validate(records, AppendOrigin.CLIENT, NOW))).isEqualTo(Errors.NONE);
  }

  @Test
  void blocksThatMayWaitForMemoryAreLeftToTheReplica() {
    byte[] value = new byte[1_000];
    new Random(1).nextBytes(value);
    ByteBuffer bytes = copy(batch("lz4", value)).buffer();
    int descriptor = BatchLayout.HEADER_BYTES + 4;
    bytes.put(descriptor + 1, (byte) 0x70); // The blocks have up to 4 MiB.
    int checksum = XXHashFactory.safeInstance().hash32().hash(bytes, descriptor, 2, 0);
    bytes.put(descriptor + 2, (byte) (checksum >> 8));
    BatchLayout.rewriteCrc(bytes, 0, bytes.limit());
    MemoryRecords records = MemoryRecords.readableRecords(bytes);

    assertThat(DEFAULTS.prevalidate(records, NOW)).isNull();
    assertThat(error(DEFAULTS.validate(records, AppendOrigin.CLIENT, NOW))).isEqualTo(Errors.NONE);
  }

  @Test
  void recompressionIsLeftToTheReplica() {
    BatchValidator validator = validator("compression.type", "zstd");

    assertThat(validator.prevalidate(batch("gzip"), NOW)).isNull();
    assertThat(validator.prevalidate(batch("zstd"), NOW)).isNotNull();
  }
}
