/**
 * Runs the jobs of persistent queries on a Flink session cluster. They have the same plans as
 * embedded jobs. This package only connects each of their processes to the server.
 */
@NullMarked
package io.milena.sql.remote;

import org.jspecify.annotations.NullMarked;
