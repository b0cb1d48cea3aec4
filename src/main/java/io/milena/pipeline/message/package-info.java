/**
 * What workers say and are asked, as JSON in two topics of their group. The command line and the
 * node talk to workers only so: the cluster's logins and ACLs decide who may, nobody has to reach a
 * worker's port, and a node connects to no address that somebody could name.
 */
@NullMarked
package io.milena.pipeline.message;

import org.jspecify.annotations.NullMarked;
