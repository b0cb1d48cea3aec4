/**
 * The five steps of a dry run, with one class for each. They run in a worker, which has the
 * plugins, secrets and permissions that the pipeline will use. They do not write anything.
 */
@NullMarked
package io.milena.connect.dryrun;

import org.jspecify.annotations.NullMarked;
