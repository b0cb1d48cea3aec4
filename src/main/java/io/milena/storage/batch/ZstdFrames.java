package io.milena.storage.batch;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Reads the headers of zstd frames and blocks (RFC 8878), without decompressing them. */
final class ZstdFrames {

  /** The decompressor rejects a frame with a larger window. */
  static final long WINDOW_BYTES_MAX = 128L << 20;

  private static final int MAGIC = 0xFD2FB528;
  private static final int SINGLE_SEGMENT_FLAG = 0x20;
  private static final int CHECKSUM_FLAG = 0x04;
  private static final int[] DICTIONARY_ID_BYTES = {0, 1, 2, 4};
  private static final int[] CONTENT_SIZE_BYTES = {0, 2, 4, 8};

  private static final int RUN_LENGTH_BLOCK = 1;
  private static final int COMPRESSED_BLOCK = 2;
  private static final int BLOCK_BYTES_MAX = 128 << 10;

  private ZstdFrames() {}

  /**
   * Returns how many bytes of its window a decompressor can fill. For data that does not consist of
   * standard frames, this is {@link #WINDOW_BYTES_MAX}.
   */
  static long windowBytes(ByteBuffer frames) {
    ByteBuffer in = frames.slice().order(ByteOrder.LITTLE_ENDIAN);
    long largest = 0;
    try {
      while (in.hasRemaining()) {
        if (in.getInt() != MAGIC) {
          return WINDOW_BYTES_MAX;
        }
        largest = Math.max(largest, readFrame(in));
      }
      return Math.min(largest, WINDOW_BYTES_MAX);
    } catch (BufferUnderflowException | IllegalArgumentException _) {
      return WINDOW_BYTES_MAX;
    }
  }

  private static long readFrame(ByteBuffer in) {
    int flags = Byte.toUnsignedInt(in.get());
    int contentSizeBytes = CONTENT_SIZE_BYTES[flags >> 6];
    long windowBytes;
    if ((flags & SINGLE_SEGMENT_FLAG) != 0) {
      windowBytes = WINDOW_BYTES_MAX; // The window holds the whole content.
      contentSizeBytes = Math.max(1, contentSizeBytes);
    } else {
      int descriptor = Byte.toUnsignedInt(in.get());
      long base = 1024L << (descriptor >> 3);
      windowBytes = base + base / 8 * (descriptor & 7);
    }
    skip(in, DICTIONARY_ID_BYTES[flags & 3] + contentSizeBytes);
    long contentBytes = readBlocks(in);
    skip(in, (flags & CHECKSUM_FLAG) == 0 ? 0 : Integer.BYTES);
    return Math.min(windowBytes, contentBytes);
  }

  /** Returns an upper bound of the decompressed size of a frame's blocks. */
  private static long readBlocks(ByteBuffer in) {
    long contentBytes = 0;
    boolean isLast = false;
    while (!isLast) {
      int header = Short.toUnsignedInt(in.getShort()) | (Byte.toUnsignedInt(in.get()) << 16);
      isLast = (header & 1) != 0;
      int type = (header >> 1) & 3;
      int sizeBytes = header >> 3;
      contentBytes += type == COMPRESSED_BLOCK ? BLOCK_BYTES_MAX : sizeBytes;
      skip(in, type == RUN_LENGTH_BLOCK ? 1 : sizeBytes);
    }
    return contentBytes;
  }

  private static void skip(ByteBuffer in, int count) {
    in.position(in.position() + count);
  }
}
