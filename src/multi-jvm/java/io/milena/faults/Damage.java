package io.milena.faults;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;

import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.utils.Utils;

/** The ways to damage a file or directory of a stopped node. */
enum Damage {
  DELETE,
  EMPTY,
  HALVE,
  /** Flips a bit near the end, where a journal or a segment has its newest data. */
  FLIP,
  /** Replaces the file or directory with an older copy. */
  OLDER,
  /** Flips a bit in the base offset of a segment's last batch, which has no checksum. */
  FLIP_OFFSET,
  /** Flips a bit in the leader epoch of a segment's last batch, which has no checksum. */
  FLIP_EPOCH;

  private static final int FLIP_DISTANCE_BYTES = 20;

  /**
   * Returns whether this damage would change a file or directory.
   *
   * @param copies the paths at which older copies of it may exist
   */
  boolean appliesTo(Path target, List<Path> copies) throws IOException {
    boolean hasBytes = Files.isRegularFile(target) && Files.size(target) > 0;
    return switch (this) {
      case DELETE -> true;
      case EMPTY, HALVE, FLIP -> hasBytes;
      case OLDER -> differentCopy(target, copies).isPresent();
      case FLIP_OFFSET, FLIP_EPOCH -> hasBytes && target.toString().endsWith(".log");
    };
  }

  /** Damages a file or directory to which this damage {@linkplain #appliesTo applies}. */
  void inflict(Path target, List<Path> copies) throws IOException {
    switch (this) {
      case DELETE -> Utils.delete(target.toFile());
      case OLDER -> replace(target, differentCopy(target, copies).orElseThrow());
      case EMPTY, HALVE, FLIP, FLIP_OFFSET, FLIP_EPOCH -> {
        FileTime modified = Files.getLastModifiedTime(target);
        Files.write(target, changed(Files.readAllBytes(target)));
        Files.setLastModifiedTime(target, modified);
      }
    }
  }

  private byte[] changed(byte[] bytes) {
    int length = bytes.length;
    return switch (this) {
      case EMPTY -> new byte[0];
      case HALVE -> Arrays.copyOf(bytes, length / 2);
      case FLIP -> flipped(bytes, Math.max(length / 2, length - FLIP_DISTANCE_BYTES));
      case FLIP_OFFSET -> flipped(bytes, lastBatch(bytes) + Long.BYTES - 2);
      case FLIP_EPOCH -> flipped(bytes, lastBatch(bytes) + Records.MAGIC_OFFSET - 1);
      case DELETE, OLDER -> throw new IllegalStateException(this + " changes no bytes");
    };
  }

  /** Flips the lowest bit, so that a digit remains a digit. */
  private static byte[] flipped(byte[] bytes, int position) {
    bytes[position] ^= 1;
    return bytes;
  }

  private static int lastBatch(byte[] segment) {
    int last = 0;
    for (int next = 0; next < segment.length; ) {
      last = next;
      next += Records.LOG_OVERHEAD + ByteBuffer.wrap(segment).getInt(next + Records.SIZE_OFFSET);
    }
    return last;
  }

  private static Optional<Path> differentCopy(Path target, List<Path> copies) throws IOException {
    for (Path copy : copies) {
      if (Files.isDirectory(copy) || (Files.exists(copy) && Files.mismatch(copy, target) >= 0)) {
        return Optional.of(copy);
      }
    }
    return Optional.empty();
  }

  /** Replaces a file or directory, which need not exist, with a copy of another one. */
  static void replace(Path target, Path source) throws IOException {
    Utils.delete(target.toFile());
    Files.createDirectories(target.getParent());
    for (Path file : listing(source)) {
      Files.copy(file, target.resolve(source.relativize(file)), COPY_ATTRIBUTES);
    }
  }

  /** Copies a directory of a running node as {@code kill -9} would leave it. */
  static void copyWhilePaused(NodeProcess node, Path directory, Path copy) throws Exception {
    node.pause();
    try {
      replace(copy, directory);
    } finally {
      node.resume();
    }
  }

  /** Returns a file or directory and everything below it, in the order of the names. */
  static List<Path> listing(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.sorted().toList();
    }
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
