/** Emulations of Kafka's command-line tools, for scripts that call them by name. */
@NullMarked
package io.milena.cli.kafka;

import org.jspecify.annotations.NullMarked;
