package io.milena.share;

import java.util.Locale;

/** Whether the record of a dead letter has been sent back. */
public enum ResendState {
  /** It has not been sent. */
  NEW,
  /** A request has claimed it, and has not reported the result yet. */
  SENDING,
  /** The request that claimed it never reported the result, so it may or may not have been sent. */
  UNCONFIRMED,
  /** Its copy has been appended to the source partition. */
  SENT;

  /** Returns the name in responses and reports. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
