/**
 * Metadata records, the immutable image that they build, and their serialization in the log and in
 * snapshots.
 */
@NullMarked
package io.milena.metadata.image;

import org.jspecify.annotations.NullMarked;
