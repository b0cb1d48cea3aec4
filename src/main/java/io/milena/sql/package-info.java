/**
 * Streaming SQL in the dialect of ksqlDB: its commands and HTTP endpoints, and the SQL server. See
 * docs/internals/sql.md.
 */
@NullMarked
package io.milena.sql;

import org.jspecify.annotations.NullMarked;
