/**
 * The pipeline model and the logic that does not depend on Connect's classes. A pipeline is one
 * Kafka Connect connector defined in a file. This package is shared by workers, the CLI and the
 * node. See docs/guides/connect.md.
 */
@NullMarked
package io.milena.connect.pipeline;

import org.jspecify.annotations.NullMarked;
