/**
 * Derives the settings of each component, such as the network layer or the group coordinator, from
 * a node's configuration.
 */
@NullMarked
package io.milena.node.settings.component;

import org.jspecify.annotations.NullMarked;
