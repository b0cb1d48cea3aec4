/** Notices that a node is gone, and has Akka's cluster follow the metadata group's word on it. */
@NullMarked
package io.milena.cluster.fencing;

import org.jspecify.annotations.NullMarked;
