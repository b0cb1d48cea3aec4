package io.milena.storage.journal;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Fixes the format of release 0.6.0. After a power failure, a group can be the only copy of its
 * records, and the archived data directories, whose nodes have stopped cleanly, contain none.
 */
class StoredGroupTest {

  /** The header, the batches, the previous entry, and the entry with its checksum. */
  private static final String RELEASED =
      """
      0000000000005a17 0000000000000009 00000003 00000001 00000001 29227800
      616263
      0000000000000001 0000000000000002 00000003 00000004
      0000000000000005 0000000000000006 0000000000000007
      000000000000000b 000000000000000c 0000000d 00000003
      000000000000000f 0000000000000010 0000000000000011 364b3fb7
      """;

  private static final long SALT = 0x5a17;
  private static final long SEQUENCE = 9;
  private static final byte[] BATCHES = "abc".getBytes(US_ASCII);
  private static final JournalEntry PREVIOUS = new JournalEntry(1, 2, 3, 4, 5, 6, 7);
  private static final JournalEntry ENTRY = new JournalEntry(11, 12, 13, 3, 15, 16, 17);

  private static ByteBuffer released() {
    byte[] bytes = HexFormat.of().parseHex(RELEASED.replaceAll("\\s", ""));
    return ByteBuffer.wrap(Arrays.copyOf(bytes, 4_096));
  }

  @Test
  void readsTheReleasedFormat() {
    var item = new StoredGroup.Item(ENTRY, 32, StoredGroup.crc(ByteBuffer.wrap(BATCHES)));
    assertThat(StoredGroup.read(released(), 0, SALT))
        .isEqualTo(new StoredGroup(SEQUENCE, List.of(PREVIOUS), List.of(item), 4_096));
  }

  @Test
  void writesTheReleasedFormat() {
    ByteBuffer group = ByteBuffer.allocate(8_192).position(StoredGroup.HEADER_BYTES).put(BATCHES);
    StoredGroup.seal(group, SALT, SEQUENCE, List.of(PREVIOUS), List.of(ENTRY));
    assertThat(group).isEqualTo(released());
  }
}
