package io.milena.sql.translate;

import io.milena.sql.model.Definition;
import io.milena.sql.syntax.Identifier;
import java.util.Collection;
import java.util.Optional;

/** The streams, tables and topics that a statement can refer to. */
public interface Catalog {

  /** Returns the definition with this name. {@link Identifier#select} has the rules for case. */
  Optional<Definition> find(Identifier name);

  /** Returns the names that the user can see, to suggest one in an error. */
  Collection<String> names();
}
