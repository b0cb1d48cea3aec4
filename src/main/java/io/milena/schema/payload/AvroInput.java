package io.milena.schema.payload;

import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import org.apache.avro.io.BinaryDecoder;

/** The checks that Avro's decoder lacks. Each throws {@link InvalidPayloadException}. */
public final class AvroInput {
  private static final List<Boolean> BOOLEANS = List.of(false, true);

  private AvroInput() {}

  /** Reads bytes, after checking that the payload has as many as it claims. */
  public static byte[] readFixed(BinaryDecoder in, long count) throws IOException {
    if (count < 0 || count > in.remainingBytes()) {
      throw new InvalidPayloadException(
          "invalid length %d with %d bytes remaining".formatted(count, in.remainingBytes()));
    }
    byte[] bytes = new byte[(int) count];
    in.readFixed(bytes);
    return bytes;
  }

  public static boolean readBoolean(BinaryDecoder in) throws IOException {
    return chosen(BOOLEANS, readFixed(in, 1)[0]);
  }

  /** Returns the symbol or the branch that an index selects. */
  public static <T> T chosen(List<T> choices, int index) {
    if (index < 0 || index >= choices.size()) {
      throw new InvalidPayloadException(
          "index %d is out of range for %d choices".formatted(index, choices.size()));
    }
    return choices.get(index);
  }

  public static void requireEnd(BinaryDecoder in) throws IOException {
    if (!in.isEnd()) {
      throw new InvalidPayloadException(
          in.remainingBytes() + " unexpected bytes follow the end of the payload");
    }
  }

  /** Returns the reason for a failure of the decoder. */
  public static String describe(Exception failure) {
    return failure instanceof EOFException
        ? "the payload is truncated"
        : String.valueOf(failure.getMessage());
  }
}
