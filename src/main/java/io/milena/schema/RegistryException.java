package io.milena.schema;

/** A request that the registry refuses, with the code that Confluent's API has for the reason. */
public final class RegistryException extends RuntimeException {

  /** No such subject. */
  public static final int SUBJECT_NOT_FOUND = 40401;

  /** No such version of a subject. */
  public static final int VERSION_NOT_FOUND = 40402;

  /** No such schema. */
  public static final int SCHEMA_NOT_FOUND = 40403;

  /** The subject is deleted already, if not for good. */
  public static final int SUBJECT_SOFT_DELETED = 40404;

  /** What is deleted for good has to be deleted before. */
  public static final int SUBJECT_NOT_SOFT_DELETED = 40405;

  /** The version is deleted already, if not for good. */
  public static final int VERSION_SOFT_DELETED = 40406;

  /** What is deleted for good has to be deleted before. */
  public static final int VERSION_NOT_SOFT_DELETED = 40407;

  /** The subject has no compatibility level of its own. */
  public static final int NO_OWN_COMPATIBILITY = 40408;

  /** The subject has no mode of its own. */
  public static final int NO_OWN_MODE = 40409;

  /** The schema does not go with earlier versions. */
  public static final int INCOMPATIBLE = 409;

  /** A schema that cannot be read, or refers to what is not there. */
  public static final int INVALID_SCHEMA = 42201;

  /** No number of a version. */
  public static final int INVALID_VERSION = 42202;

  /** No compatibility level. */
  public static final int INVALID_COMPATIBILITY = 42203;

  /** No mode. */
  public static final int INVALID_MODE = 42204;

  /** The mode does not permit it. */
  public static final int NOT_PERMITTED = 42205;

  /** Other schemas refer to it. */
  public static final int REFERENCED = 42206;

  /** The id belongs to another schema, or the schema has another id. */
  public static final int OTHER_ID = 42207;

  /** No name of a subject. */
  public static final int INVALID_SUBJECT = 42208;

  /** The schema, or all of them together, would be too large. */
  public static final int TOO_LARGE = 42209;

  /** The context still has subjects. */
  public static final int CONTEXT_NOT_EMPTY = 42211;

  /** The log cannot be written to. */
  public static final int STORE_FAILED = 50001;

  /** Too much is asked at once. */
  public static final int BUSY = 503;

  private static final long serialVersionUID = 1;

  private final int code;

  /**
   * @param message what is refused and why
   */
  public RegistryException(int code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  /** Status of HTTP, or that with two digits that say more. */
  public int code() {
    return code;
  }

  /** Status of HTTP. */
  public int status() {
    return code < 1000 ? code : code / 100;
  }
}
