package io.milena.http;

/** A request body, and the accounting of the memory that its request holds until the response. */
public final class Body {

  /** The maximum number of records in a body. */
  public static final int RECORDS_MAX = 50_000;

  private final byte[] bytes;
  private final Bodies.Share share;
  private int records;

  Body(byte[] bytes, Bodies.Share share) {
    this.bytes = bytes;
    this.share = share;
  }

  public byte[] bytes() {
    return bytes;
  }

  /**
   * Accounts for one parsed record. Many small records use far more memory than the body itself.
   *
   * @param retainedBytes the approximate memory that the record holds until the response is sent
   * @throws HttpFailure 413 if the body has too many records, 503 if no memory is available
   */
  public void addRecord(long retainedBytes) {
    records++;
    if (records > RECORDS_MAX) {
      throw new HttpFailure(
          413,
          413,
          "the body has more than %d records: send them in several requests"
              .formatted(RECORDS_MAX));
    }
    retain(retainedBytes);
  }

  /** Accounts for other memory derived from the body. */
  void retain(long retainedBytes) {
    share.add(retainedBytes);
  }
}
