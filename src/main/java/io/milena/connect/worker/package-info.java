/**
 * The worker process that {@code bin/milena connect start} launches. It runs Apache Kafka's
 * unmodified Connect runtime, and additionally applies pipeline files, restarts failed tasks,
 * publishes reports and protects the REST port. Nodes and CLI commands never load a class under
 * {@code io.milena.connect}.
 */
@NullMarked
package io.milena.connect.worker;

import org.jspecify.annotations.NullMarked;
