package io.milena.share;

import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * An operator's request to unblock a key whose record has failed, in a group with {@code
 * share.order.on.failure=block}.
 *
 * @param key the key, or null to select the failed record by its offset
 * @param offset the offset of the failed record; ignored if there is a key
 * @param retries whether the failed record is delivered again, with a full number of attempts.
 *     Otherwise, the key continues with its next record.
 */
public record Unblock(@Nullable ByteBuffer key, long offset, boolean retries) {

  /** The result if no failed record matches. */
  public static final long NOT_FOUND = -1;

  /** The result if the failed record cannot be retried because it has expired. Nothing changes. */
  public static final long EXPIRED = -2;

  /** Returns a request for a key that is text or, if that is null, for an offset. */
  public static Unblock of(@Nullable String key, long offset, boolean retries) {
    return new Unblock(key == null ? null : ByteBuffer.wrap(Utils.utf8(key)), offset, retries);
  }
}
