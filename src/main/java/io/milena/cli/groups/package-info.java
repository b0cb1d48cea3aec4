/** The groups command, for consumer groups and for share groups with their dead letters. */
@NullMarked
package io.milena.cli.groups;

import org.jspecify.annotations.NullMarked;
