/**
 * Serves ksqlDB's REST API on a node's HTTP port by relaying each request to a SQL server. The
 * server connects to the node and polls for requests, so a node opens no connection, forwards no
 * credentials, and loads no class of the server.
 */
@NullMarked
package io.milena.sql.http;

import org.jspecify.annotations.NullMarked;
