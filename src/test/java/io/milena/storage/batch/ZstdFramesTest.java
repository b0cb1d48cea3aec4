package io.milena.storage.batch;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ZstdFramesTest {

  private static final int BLOCK_BYTES = 128 << 10;

  @ParameterizedTest
  @CsvSource({"21, 9000000, 2097152", "24, 9000000, 9000000", "24, 1000, 1000"})
  void windowIsLimitedByItsDeclaredSizeAndByTheContent(int windowLog, int size, long expected)
      throws IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    // Small frames with a single segment must not hide the one between them.
    frames.write(Zstd.compress(new byte[3]));
    try (var out = new ZstdOutputStream(frames).setLong(windowLog).setChecksum(true)) {
      out.write(new byte[size]);
    }
    frames.write(Zstd.compress(new byte[300]));

    assertThat(ZstdFrames.windowBytes(ByteBuffer.wrap(frames.toByteArray())))
        .isBetween(expected, expected + BLOCK_BYTES);
  }

  @Test
  void truncatedOrUnknownFramesCountAsTheLargestWindow() {
    byte[] frame = Zstd.compress(new byte[1_000]);
    for (int length = 1; length < frame.length; length++) {
      assertThat(ZstdFrames.windowBytes(ByteBuffer.wrap(frame, 0, length)))
          .isEqualTo(ZstdFrames.WINDOW_BYTES_MAX);
    }
    assertThat(ZstdFrames.windowBytes(ByteBuffer.allocate(9)))
        .isEqualTo(ZstdFrames.WINDOW_BYTES_MAX);
  }
}
