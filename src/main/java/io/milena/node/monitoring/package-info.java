/** Connects a node to the operator's tools: JMX, log levels, and the format of its log. */
@NullMarked
package io.milena.node.monitoring;

import org.jspecify.annotations.NullMarked;
