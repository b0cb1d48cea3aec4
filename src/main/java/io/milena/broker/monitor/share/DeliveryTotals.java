package io.milena.broker.monitor.share;

/**
 * What has happened to the records of a share-partition since its leader loaded it. The totals are
 * not stored, so they restart at 0 when the leader changes.
 *
 * @param delivered delivery attempts
 * @param accepted records that were processed
 * @param retried attempts that failed and were followed by another
 * @param deadLettered records whose dead letters have been written
 * @param expired records that passed their expiry time
 * @param filtered records that did not match the filter, or were redriven for another group
 * @param lost offsets that retention, compaction or DeleteRecords removed before they were
 *     processed
 */
public record DeliveryTotals(
    long delivered,
    long accepted,
    long retried,
    long deadLettered,
    long expired,
    long filtered,
    long lost) {

  /** The totals of a share-partition that has just been loaded. */
  public static final DeliveryTotals NONE = new DeliveryTotals(0, 0, 0, 0, 0, 0, 0);
}
