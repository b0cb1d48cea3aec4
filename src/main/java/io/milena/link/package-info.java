/**
 * The rules of a cluster link, which copies topics from another cluster with their offsets. They
 * use no I/O, clock or threads. See docs/internals/cluster-link.md.
 */
@NullMarked
package io.milena.link;

import org.jspecify.annotations.NullMarked;
