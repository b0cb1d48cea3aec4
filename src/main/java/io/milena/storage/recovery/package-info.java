/** The classification of the differences between the files of a log and its manifest. */
@NullMarked
package io.milena.storage.recovery;

import org.jspecify.annotations.NullMarked;
