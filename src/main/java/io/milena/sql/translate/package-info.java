/**
 * Resolves the names and types of a parsed statement, and translates a query to Flink SQL. This
 * package does no I/O and does not depend on Flink.
 */
@NullMarked
package io.milena.sql.translate;

import org.jspecify.annotations.NullMarked;
