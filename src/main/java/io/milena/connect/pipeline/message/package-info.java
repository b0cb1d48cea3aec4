/**
 * The reports, requests and responses of workers, stored as JSON in two topics of their group. The
 * CLI and the node communicate with workers only through these topics. As a result, the cluster's
 * authentication and ACLs control access, no client needs to reach a worker's port, and a node
 * never connects to an address that a client supplied.
 */
@NullMarked
package io.milena.connect.pipeline.message;

import org.jspecify.annotations.NullMarked;
