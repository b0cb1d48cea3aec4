/**
 * The threads with which the leaders of a link's partitions transfer records in either direction.
 */
@NullMarked
package io.milena.link.copy;

import org.jspecify.annotations.NullMarked;
