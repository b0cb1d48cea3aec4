/**
 * The operations on a link, and the synchronization of everything except records. They run on one
 * node, and keep their state in the metadata, so that another node can continue them.
 */
@NullMarked
package io.milena.link.control;

import org.jspecify.annotations.NullMarked;
