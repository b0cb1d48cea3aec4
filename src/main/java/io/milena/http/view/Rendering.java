package io.milena.http.view;

import io.milena.common.budget.HeapPart;
import io.milena.common.budget.WorkingMemory;
import io.milena.http.HttpFailure;
import io.milena.http.transport.ResponseMemory;
import io.milena.schema.payload.Codec;

/** Admits the conversion of records to text, within the memory that all HTTP requests share. */
public final class Rendering {

  private static final WorkingMemory MEMORY = WorkingMemory.of(HeapPart.RENDERING);

  /** The working memory for each byte of a record. The worst case consists of empty headers. */
  private static final long BYTES_PER_BYTE = 64;

  private Rendering() {}

  /**
   * Waits for the memory to read, filter and convert one record. The caller adds the text to its
   * {@link ResponseMemory} before it closes the reservation.
   *
   * @param share the memory that the caller already holds
   * @param sizeBytes the decompressed size of the record
   * @param usesSchemas whether it may be decoded with a schema
   * @throws HttpFailure 503 if too much text is waiting for clients
   */
  public static WorkingMemory.Reservation admit(
      ResponseMemory share, int sizeBytes, boolean usesSchemas) {
    WorkingMemory.Reservation reservation = reserve(sizeBytes, usesSchemas);
    if (!share.hasCapacityFor(sizeBytes)) {
      reservation.close();
      throw HttpFailure.overBudget(share.rejection());
    }
    return reservation;
  }

  /** Like {@link #admit}, for a caller that has already checked that the text has room. */
  public static WorkingMemory.Reservation reserve(int sizeBytes, boolean usesSchemas) {
    return MEMORY.reserve(
        BYTES_PER_BYTE * sizeBytes + (usesSchemas ? Codec.workingBytes(sizeBytes) : 0));
  }
}
