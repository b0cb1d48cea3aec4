package io.milena.common;

import java.util.Locale;

/** Makes the behavior of a process independent of the locale of its environment. */
public final class ProcessLocale {

  private ProcessLocale() {}

  /**
   * Sets the default locale to US English. Every long-running or user-facing {@code main} method
   * calls this method first. Otherwise {@code %d} would print Arabic digits into file names and
   * HTTP headers under some locales, and libraries would convert "I" to a dotless "i" under a
   * Turkish one.
   */
  public static void useEnglish() {
    Locale.setDefault(Locale.US);
  }
}
