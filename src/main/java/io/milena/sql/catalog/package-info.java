/**
 * The streams, tables, types and persistent queries that users have defined, their storage in a
 * compacted topic, and the topics that are tables without a definition.
 */
@NullMarked
package io.milena.sql.catalog;

import org.jspecify.annotations.NullMarked;
