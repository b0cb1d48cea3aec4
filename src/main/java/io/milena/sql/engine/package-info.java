/**
 * Executes statements: it changes the catalog, runs queries, and keeps persistent queries running.
 * Results have the structure of ksqlDB's REST API, but this package does not know HTTP.
 */
@NullMarked
package io.milena.sql.engine;

import org.jspecify.annotations.NullMarked;
