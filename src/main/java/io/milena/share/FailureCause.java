package io.milena.share;

import java.util.Locale;

/** Why a delivery attempt ended without success, or why a record is not delivered. */
public enum FailureCause {
  /** A consumer rejected the record. */
  REJECTED,
  /** A consumer released the record. */
  RELEASED,
  /** The lock expired, or its owner stopped sending heartbeats. */
  TIMED_OUT,
  /** The lock's owner closed its session or its connection. */
  DISCONNECTED,
  /** The record passed the time in its {@code expires-at} header. */
  EXPIRED,
  /** A header with a due time or an expiry time is invalid. */
  INVALID_HEADER,
  /** The group's settings depend on a part of the record that is too large to be read. */
  TOO_LARGE,
  /** The group's filter cannot be applied to the record. */
  FILTER_ERROR,
  /** Retention or DeleteRecords removed the record before it was processed. */
  DELETED,
  /** The record failed under a leader of a release that did not store causes. */
  UNKNOWN;

  /** Returns the value of the cause header in a dead letter, such as {@code timed-out}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
