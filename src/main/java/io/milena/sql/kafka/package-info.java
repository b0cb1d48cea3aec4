/**
 * The SQL server's access to a cluster: topics, the schema registry, the current rows of tables,
 * and dead letters. This package does not depend on Flink. It is compiled against the node's
 * kafka-clients but runs with the older one of Flink's connector, so it uses only public APIs.
 */
@NullMarked
package io.milena.sql.kafka;

import org.jspecify.annotations.NullMarked;
