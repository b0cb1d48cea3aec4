package io.milena.schema;

/**
 * Utilities for subject names. {@code :.eu:orders-value} is a subject in the context {@code .eu}. A
 * name without a context belongs to the default context {@code .}.
 */
public final class Subjects {

  /** The context whose subjects have unqualified names. */
  public static final String DEFAULT_CONTEXT = ".";

  /** The pseudo-subject whose settings apply to all subjects of the default context. */
  public static final String ALL = "";

  /** The pseudo-subject whose settings apply to all subjects of all contexts. */
  static final String GLOBAL = ":.__GLOBAL:";

  private Subjects() {}

  /**
   * Returns the canonical form of a subject name.
   *
   * @throws RegistryException if the name is invalid
   */
  public static String normal(String subject) {
    // Strip every default-context prefix. Otherwise the name would change again when it is read
    // from the log, and denote a different subject.
    int begin = 0;
    while (subject.startsWith(":.:", begin)) {
      begin += 3;
    }
    String name = subject.substring(begin);
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw new RegistryException(
          RegistryException.INVALID_SUBJECT, "Subject names must not contain control characters");
    }
    return name;
  }

  /**
   * Qualifies a subject name with a context.
   *
   * @param subject the name; if it is already qualified, its own context takes precedence
   */
  public static String within(String context, String subject) {
    return subject.startsWith(":.") || context.equals(DEFAULT_CONTEXT)
        ? normal(subject)
        : normal(":" + context + ":" + subject);
  }

  /** Returns the context of a subject. */
  public static String context(String subject) {
    int end = subject.startsWith(":.") ? subject.indexOf(':', 1) : -1;
    return end < 0 ? DEFAULT_CONTEXT : subject.substring(1, end);
  }

  /** Returns the name of a subject without its context. */
  public static String plain(String subject) {
    int end = subject.startsWith(":.") ? subject.indexOf(':', 1) : -1;
    return subject.substring(end + 1);
  }

  /** Returns the pseudo-subject for all subjects in the given subject's context. */
  static String allOfContext(String subject) {
    return within(context(subject), ALL);
  }
}
