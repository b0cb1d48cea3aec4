package io.milena.schema;

/** Thrown when the registry rejects a request. It carries the error code of Confluent's API. */
public final class RegistryException extends RuntimeException {

  /** The subject does not exist. */
  public static final int SUBJECT_NOT_FOUND = 40401;

  /** The subject has no such version. */
  public static final int VERSION_NOT_FOUND = 40402;

  /** The schema does not exist. */
  public static final int SCHEMA_NOT_FOUND = 40403;

  /** The subject is already soft-deleted. */
  public static final int SUBJECT_SOFT_DELETED = 40404;

  /** A subject must be soft-deleted before it is deleted permanently. */
  public static final int SUBJECT_NOT_SOFT_DELETED = 40405;

  /** The version is already soft-deleted. */
  public static final int VERSION_SOFT_DELETED = 40406;

  /** A version must be soft-deleted before it is deleted permanently. */
  public static final int VERSION_NOT_SOFT_DELETED = 40407;

  /** The subject has no compatibility level of its own. */
  public static final int NO_OWN_COMPATIBILITY = 40408;

  /** The subject has no mode of its own. */
  public static final int NO_OWN_MODE = 40409;

  /** The schema is incompatible with earlier versions. */
  public static final int INCOMPATIBLE = 409;

  /** The schema cannot be parsed, or references a schema that does not exist. */
  public static final int INVALID_SCHEMA = 42201;

  /** The version number is invalid. */
  public static final int INVALID_VERSION = 42202;

  /** The compatibility level is invalid. */
  public static final int INVALID_COMPATIBILITY = 42203;

  /** The mode is invalid. */
  public static final int INVALID_MODE = 42204;

  /** The current mode does not permit the operation. */
  public static final int NOT_PERMITTED = 42205;

  /** The schema is referenced by other schemas. */
  public static final int REFERENCED = 42206;

  /** The ID belongs to a different schema, or the schema has a different ID. */
  public static final int OTHER_ID = 42207;

  /** The subject name is invalid. */
  public static final int INVALID_SUBJECT = 42208;

  /** The schema, or the total of all schemas, would exceed the size limit. */
  public static final int TOO_LARGE = 42209;

  /** The context still has subjects. */
  public static final int CONTEXT_NOT_EMPTY = 42211;

  /** Writing to the registry's log failed. */
  public static final int STORE_FAILED = 50001;

  /** A client found no node that could serve its request. */
  public static final int UNAVAILABLE = 50003;

  /** There are too many concurrent requests. */
  public static final int BUSY = 503;

  private static final long serialVersionUID = 1;

  private final int code;

  /**
   * @param message what was rejected and why
   */
  public RegistryException(int code, String message) {
    super(message, null, false, false);
    this.code = code;
  }

  /** Returns the error code: an HTTP status, optionally followed by two more specific digits. */
  public int code() {
    return code;
  }

  /** Returns the HTTP status. */
  public int status() {
    return code < 1000 ? code : code / 100;
  }
}
