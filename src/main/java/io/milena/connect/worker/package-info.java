/**
 * The process of {@code bin/milena connect start}: Apache Kafka's Connect runtime as it is, and
 * around it what applies files, restarts what has failed, reports, and guards the REST port. No
 * node and no command loads a class below {@code io.milena.connect}.
 */
@NullMarked
package io.milena.connect.worker;

import org.jspecify.annotations.NullMarked;
