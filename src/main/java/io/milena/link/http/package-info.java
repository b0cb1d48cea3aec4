/** Shows the lag of links in the metrics and the console. */
@NullMarked
package io.milena.link.http;

import org.jspecify.annotations.NullMarked;
