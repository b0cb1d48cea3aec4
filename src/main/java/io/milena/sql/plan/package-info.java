/**
 * The result of a translation: the Flink SQL of a query, and the scans and routines that it refers
 * to. This package does no I/O and does not depend on Flink.
 */
@NullMarked
package io.milena.sql.plan;

import org.jspecify.annotations.NullMarked;
