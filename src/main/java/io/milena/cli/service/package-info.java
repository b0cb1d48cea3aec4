/**
 * Starts, supervises and stops the processes that accompany a cluster: Connect workers and the SQL
 * server.
 */
@NullMarked
package io.milena.cli.service;

import org.jspecify.annotations.NullMarked;
