/** Connects a node to the operator's tools: JMX, and the file, format and levels of its log. */
@NullMarked
package io.milena.node.monitoring;

import org.jspecify.annotations.NullMarked;
