package io.milena.share.http;

import io.milena.common.BytesReader;
import io.milena.common.BytesWriter;
import io.milena.common.UnreadableBytesException;
import io.milena.common.notation.Excerpts;
import io.milena.http.HttpFailure;
import io.milena.share.SharePartitionKey;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Comparator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Identifies one delivery of a job. A receipt is not signed, because it grants nothing: each use is
 * authorized, and the leader compares the lock's holder with the token and the user who presents
 * it.
 *
 * @param token the random value of the take that locked the job. A later delivery has another one.
 * @param replyTo where the job's reply is sent, or null if the job is not a request
 */
record Receipt(
    String topic,
    SharePartitionKey partition,
    long offset,
    Uuid token,
    @Nullable ReplyAddress replyTo)
    implements Comparable<Receipt> {
  private static final Comparator<Receipt> ORDER =
      Comparator.comparing(Receipt::partition)
          .thenComparingLong(Receipt::offset)
          .thenComparing(Receipt::token);

  private static final int VERSION = 0;

  /** Returns the name under which a user's jobs with this token are locked. */
  static String holder(Uuid token, KafkaPrincipal user) {
    return token + " " + user;
  }

  /** Returns the text form, which needs no escaping in JSON, a URL or a shell. */
  String encode() {
    BytesWriter out = new BytesWriter();
    out.u8(VERSION);
    out.string(topic);
    out.string(partition.groupId());
    out.uuid(partition.topicId());
    out.number(partition.partition());
    out.number(offset);
    out.uuid(token);
    out.bool(replyTo != null);
    if (replyTo != null) {
      out.string(replyTo.topic());
      out.number(replyTo.partition());
      out.bytes(Utils.toArray(replyTo.correlationId()));
    }
    return Base64.getUrlEncoder().withoutPadding().encodeToString(out.toByteArray());
  }

  /**
   * Parses the text form.
   *
   * @throws HttpFailure 400 if the text is not a receipt
   */
  static Receipt parse(String text) {
    try {
      BytesReader in = new BytesReader(Base64.getUrlDecoder().decode(text), "The receipt");
      return in.readFully(() -> read(in));
    } catch (IllegalArgumentException | UnreadableBytesException _) {
      throw HttpFailure.badRequest(
          "'%s' is not a receipt: send the field receipt of a job unchanged"
              .formatted(Excerpts.of(text)));
    }
  }

  private static Receipt read(BytesReader in) {
    if (in.u8() != VERSION) {
      throw in.corrupt("has an unknown version");
    }
    Receipt receipt =
        new Receipt(
            in.string(),
            new SharePartitionKey(in.string(), in.uuid(), in.int32()),
            in.number(),
            in.uuid(),
            in.bool()
                ? new ReplyAddress(in.string(), in.int32(), ByteBuffer.wrap(in.bytes()))
                : null);
    if (receipt.partition.partition() < 0 || receipt.offset < 0) {
      throw in.corrupt("has a negative partition or offset");
    }
    return receipt;
  }

  @Override
  public int compareTo(Receipt other) {
    return ORDER.compare(this, other);
  }
}
