/**
 * The {@code milena} command: a client for any Kafka-compatible server, plus commands to start,
 * stop and inspect local nodes. {@code bin/milena} launches {@link Main}, except for {@code start},
 * where it launches {@link io.milena.node.launch.Launcher}.
 */
@NullMarked
package io.milena.cli;

import org.jspecify.annotations.NullMarked;
