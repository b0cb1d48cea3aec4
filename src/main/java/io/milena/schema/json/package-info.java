/**
 * The meaning of a JSON Schema. A schema of any draft is translated into one canonical form, which
 * both the validator and the compatibility check use, so that the two cannot disagree about drafts
 * or references.
 */
@NullMarked
package io.milena.schema.json;

import org.jspecify.annotations.NullMarked;
