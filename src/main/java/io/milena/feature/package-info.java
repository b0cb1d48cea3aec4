/**
 * The interface through which a feature adds itself to a node and to the command line. Small
 * features whose parts are all in earlier packages have their {@link Feature} here.
 */
@NullMarked
package io.milena.feature;

import org.jspecify.annotations.NullMarked;
