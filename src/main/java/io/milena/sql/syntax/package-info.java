/**
 * The syntax tree and the parser of ksqlDB's dialect. The parser is written from ksqlDB's user
 * documentation, and shares nothing with its grammar.
 */
@NullMarked
package io.milena.sql.syntax;

import org.jspecify.annotations.NullMarked;
