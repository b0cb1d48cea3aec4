package io.milena.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Batches;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VerifiedRangesTest {

  @Test
  void readerFromBeforeATruncationDoesNotFailLaterReaders(@TempDir Path directory)
      throws IOException {
    try (FileChannel file =
        FileChannel.open(
            directory.resolve("segment"),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      int first = file.write(Batches.batch().ofCount(1).buffer());
      int both = first + file.write(Batches.batch().at(1).ofCount(1).buffer());
      long ofFirst = SegmentSummary.checksumOf(file, 0, first);
      long ofBoth = SegmentSummary.checksumOf(file, 0, both);
      VerifiedRanges ranges = new VerifiedRanges();
      file.truncate(first);

      assertThat(ranges.hasChecksum(file, both, ofBoth)).isFalse();
      assertThat(ranges.hasChecksum(file, first, ofFirst)).isTrue();
    }
  }
}
