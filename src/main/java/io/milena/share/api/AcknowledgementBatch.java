package io.milena.share.api;

import io.milena.share.Acknowledgement;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRequestException;

/**
 * An acknowledgement batch of a ShareFetch or ShareAcknowledge request.
 *
 * @param types one type for the whole batch, or one for each offset
 */
record AcknowledgementBatch(long firstOffset, long lastOffset, List<Byte> types) {

  private static final byte GAP = 0;
  private static final byte ACCEPT = 1;
  private static final byte RELEASE = 2;
  private static final byte REJECT = 3;
  private static final byte RENEW = 4;

  /**
   * Converts the batches of one partition.
   *
   * @param mayRenew whether the request has declared that it renews locks (KIP-1222)
   * @throws InvalidRequestException if the batches are malformed
   */
  static List<Acknowledgement> parse(List<AcknowledgementBatch> batches, boolean mayRenew) {
    List<Acknowledgement> result = new ArrayList<>();
    long previous = -1;
    for (AcknowledgementBatch batch : batches) {
      if (batch.firstOffset <= previous || batch.lastOffset < batch.firstOffset) {
        throw new InvalidRequestException(
            "The acknowledged offsets must ascend and must not overlap.");
      }
      previous = batch.lastOffset;
      batch.addTo(result, mayRenew);
    }
    return result;
  }

  private void addTo(List<Acknowledgement> result, boolean mayRenew) {
    if (types.size() != 1 && types.size() - 1 != lastOffset - firstOffset) {
      throw new InvalidRequestException(
          "An acknowledgement batch must have one type, or one for each offset.");
    }
    int from = 0;
    for (int to = 1; to <= types.size(); to++) {
      boolean isLast = to == types.size();
      if (isLast || !types.get(to).equals(types.get(from))) {
        result.add(
            new Acknowledgement(
                firstOffset + from,
                isLast ? lastOffset : firstOffset + to - 1,
                typeOf(types.get(from), mayRenew)));
        from = to;
      }
    }
  }

  private static Acknowledgement.Type typeOf(byte type, boolean mayRenew) {
    if (type == RENEW && !mayRenew) {
      throw new InvalidRequestException(
          "A request that renews locks must have version 2 or later and set IsRenewAck.");
    }
    return switch (type) {
      case GAP, ACCEPT -> Acknowledgement.Type.ACCEPT;
      case RELEASE -> Acknowledgement.Type.RELEASE;
      case REJECT -> Acknowledgement.Type.REJECT;
      case RENEW -> Acknowledgement.Type.RENEW;
      default ->
          throw new InvalidRequestException("The acknowledgement type " + type + " is unknown.");
    };
  }
}
