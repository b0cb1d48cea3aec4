/**
 * The framework of the {@code milena} command, and its core commands: a client for any
 * Kafka-compatible server, plus commands to stop and inspect local nodes. Features add their own
 * commands.
 */
@NullMarked
package io.milena.cli;

import org.jspecify.annotations.NullMarked;
