/** The transforms that every worker provides in addition to Apache Kafka's. */
@NullMarked
package io.milena.connect.transforms;

import org.jspecify.annotations.NullMarked;
