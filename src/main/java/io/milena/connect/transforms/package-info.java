/** Transforms that every worker has beside Apache Kafka's. */
@NullMarked
package io.milena.connect.transforms;

import org.jspecify.annotations.NullMarked;
