/**
 * The state machine of the metadata quorum. {@link io.milena.metadata.MetadataCore} decides
 * commands against an image, delegating to one rules class for each kind of metadata.
 */
@NullMarked
package io.milena.metadata;

import org.jspecify.annotations.NullMarked;
