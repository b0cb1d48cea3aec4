/**
 * File handling: the file descriptor budget of the process, channels that hold a descriptor only
 * while they are in use, atomic file replacement, and the rotation of a process's log file. This
 * package also recognizes resource shortages of the process or machine, which must not be treated
 * as a failure of a disk or of another node.
 */
@NullMarked
package io.milena.common.files;

import org.jspecify.annotations.NullMarked;
