/**
 * The SQL server's process: its startup, the authentication of users, and ksqlDB's REST API. It
 * runs with its own class path, which contains Flink.
 */
@NullMarked
package io.milena.sql.server;

import org.jspecify.annotations.NullMarked;
