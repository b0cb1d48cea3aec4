/**
 * Runs translated queries as Flink jobs: the planning of a job, and the sources and sinks that
 * connect it to topics and to clients. Only the SQL server's process can load these classes.
 */
@NullMarked
package io.milena.sql.flink;

import org.jspecify.annotations.NullMarked;
