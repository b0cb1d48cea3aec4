/**
 * Runs Flink jobs on a cluster inside the SQL server's process, and protects that process from jobs
 * that exhaust its heap.
 */
@NullMarked
package io.milena.sql.embedded;

import org.jspecify.annotations.NullMarked;
