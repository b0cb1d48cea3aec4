package io.milena.sql;

import io.milena.sql.model.Definition;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Catalog;
import io.milena.sql.translate.Declarations;
import io.milena.sql.translate.Translator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The streams and tables that a script declares, for tests without a server. */
public final class TestCatalog implements Catalog {
  private final List<Definition> definitions = new ArrayList<>();

  public TestCatalog(String script) {
    for (Script.Entry entry : Script.split(script)) {
      Statement statement = Parser.parse(entry, Map.of());
      definitions.add(
          statement instanceof Statement.Create create
              ? Declarations.declare(create, (_, _, _) -> List.of()).definition()
              : translate(entry.text()).sink().definition());
    }
  }

  public static Statement parse(String statement) {
    return Parser.parse(Script.Entry.of(statement), Map.of());
  }

  public Translation translate(String statement) {
    return switch (parse(statement)) {
      case Statement.Select select -> Translator.select(select.query(), this);
      case Statement.CreateAs create -> Translator.createAs(create, PlanVersion.LATEST, this);
      case Statement.InsertSelect insert -> Translator.insertInto(insert, PlanVersion.LATEST, this);
      default -> throw new AssertionError("The statement has no query: " + statement);
    };
  }

  @Override
  public Optional<Definition> find(Identifier name) {
    return name.select(definitions, Definition::name).stream().findFirst();
  }

  @Override
  public Collection<String> names() {
    return definitions.stream().map(Definition::name).toList();
  }
}
