package io.milena.schema;

/**
 * Names of subjects. {@code :.eu:orders-value} is a subject of the context {@code .eu}; a name
 * without a context is one of the default context {@code .}.
 */
public final class Subjects {

  /** Whose subjects have plain names. */
  public static final String DEFAULT_CONTEXT = ".";

  /** Stands for all subjects of the default context, as a place for settings. */
  public static final String ALL = "";

  /** Stands for all subjects of all contexts. */
  static final String GLOBAL = ":.__GLOBAL:";

  private Subjects() {}

  /**
   * The one way to write a name.
   *
   * @throws RegistryException for what is no name
   */
  public static String normal(String subject) {
    // All of them: a name that changed when it is read from the log would be another's.
    int begin = 0;
    while (subject.startsWith(":.:", begin)) {
      begin += 3;
    }
    String name = subject.substring(begin);
    if (name.chars().anyMatch(Character::isISOControl)) {
      throw new RegistryException(
          RegistryException.INVALID_SUBJECT, "a subject's name has no control characters");
    }
    return name;
  }

  /**
   * The subject that a name means within a context.
   *
   * @param subject with a context of its own, which counts then, or without
   */
  public static String within(String context, String subject) {
    return subject.startsWith(":.") || context.equals(DEFAULT_CONTEXT)
        ? normal(subject)
        : normal(":" + context + ":" + subject);
  }

  /** The context of a subject. */
  public static String context(String subject) {
    int end = subject.startsWith(":.") ? subject.indexOf(':', 1) : -1;
    return end < 0 ? DEFAULT_CONTEXT : subject.substring(1, end);
  }

  /** What a subject is called within its context. */
  public static String plain(String subject) {
    int end = subject.startsWith(":.") ? subject.indexOf(':', 1) : -1;
    return subject.substring(end + 1);
  }

  /** Stands for all subjects of a subject's context. */
  static String allOfContext(String subject) {
    return within(context(subject), ALL);
  }
}
