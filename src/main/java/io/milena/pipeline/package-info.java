/**
 * What a pipeline is, one connector of Kafka Connect in a file, and the rules about it that need no
 * class of Connect: shared by workers, the command line and the node. See docs/connect.md.
 */
@NullMarked
package io.milena.pipeline;

import org.jspecify.annotations.NullMarked;
