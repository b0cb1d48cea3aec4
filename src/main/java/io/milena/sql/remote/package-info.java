/**
 * Runs persistent queries on an existing Flink session cluster: its settings, the submission and
 * the monitoring of jobs through Flink's REST API, and their authentication to the nodes.
 */
@NullMarked
package io.milena.sql.remote;

import org.jspecify.annotations.NullMarked;
