package io.milena.schema;

/**
 * A version of a subject.
 *
 * @param subject the subject name, qualified with its context unless that is the default context
 * @param id the ID of the content in the subject's context
 * @param isDeleted whether the version is soft-deleted, and thus visible only by ID or to requests
 *     that include deleted versions
 * @param timestampMs the time its record was written, in milliseconds since the epoch
 */
public record SchemaVersion(
    String subject,
    int version,
    int id,
    SchemaContent content,
    boolean isDeleted,
    long timestampMs) {

  SchemaVersion deleted() {
    return new SchemaVersion(subject, version, id, content, true, timestampMs);
  }
}
