package io.milena.sql.catalog;

/**
 * The newest backup of a query's state. A restored cluster has the entry of its restore point, so
 * it never finds a backup that is ahead of its topics.
 *
 * @param timeMs identifies the backup, in milliseconds since the epoch
 */
public record StoredBackup(long timeMs) {}
