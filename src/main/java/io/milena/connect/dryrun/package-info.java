/**
 * The five steps of a dry run, a class for each. They run in a worker, where the plugins, the
 * secrets and the rights are that the pipeline will have, and they write nowhere.
 */
@NullMarked
package io.milena.connect.dryrun;

import org.jspecify.annotations.NullMarked;
