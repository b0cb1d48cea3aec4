package io.milena.sql.translate;

import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Aggregator;
import io.milena.sql.function.CallSite;
import io.milena.sql.function.Functions;
import io.milena.sql.model.Column;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Identifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Resolves the names and types of the expressions in one clause. */
final class Binder {
  private static final Set<String> TIME_COLUMNS =
      Set.of(Column.ROWTIME.name(), Column.WINDOWSTART.name(), Column.WINDOWEND.name());

  private final Plan plan;
  private final Scope scope;
  private final Subqueries subqueries;
  private final @Nullable Aggregation aggregation;
  private final @Nullable Explosion explosion;
  private Extension extension = _ -> null;

  /** The parameters of the enclosing lambdas, innermost first. */
  private final Deque<Slot> parameters = new ArrayDeque<>();

  /** Translates a subquery, given its operand if it has one. */
  interface Subqueries extends BiFunction<Expression.Subquery, @Nullable Term, Term> {}

  /** Binds the expressions that only some clauses allow. */
  interface Extension {
    /** Returns the term, or null if the expression has its ordinary meaning. */
    @Nullable Term bind(Expression expression);
  }

  /** Creates a binder for a clause that allows neither aggregate functions nor EXPLODE. */
  Binder(Plan plan, Scope scope, Subqueries subqueries) {
    this(plan, scope, subqueries, null, null);
  }

  Binder(
      Plan plan,
      Scope scope,
      Subqueries subqueries,
      @Nullable Aggregation aggregation,
      @Nullable Explosion explosion) {
    this.plan = plan;
    this.scope = scope;
    this.subqueries = subqueries;
    this.aggregation = aggregation;
    this.explosion = explosion;
  }

  /** Sets the extension, and returns this binder. */
  Binder with(Extension added) {
    extension = added;
    return this;
  }

  Plan plan() {
    return plan;
  }

  Scope scope() {
    return scope;
  }

  Term condition(Expression expression) {
    Term term = bind(expression);
    return checked(expression.position(), () -> Operators.condition(term));
  }

  Term bind(Expression expression) {
    return verified(expression.position(), bindWhole(expression));
  }

  private Term bindWhole(Expression expression) {
    Term term = bindPart(expression);
    plan.origins().add(term, expression);
    return term;
  }

  /** Returns a column that {@code *} selects. */
  Term bind(Position position, Relation.Field field) {
    return verified(position, grouped(Term.of(field.slot())));
  }

  /** Builds a term. It is rejected at the position if it is a constant that cannot be evaluated. */
  static Term checked(Position position, Supplier<Term> builder) {
    try {
      return builder.get().validated();
    } catch (InvalidCallException e) {
      throw e.at(position);
    }
  }

  private Term verified(Position position, Term term) {
    if (aggregation != null) {
      aggregation.verify(position, term);
    }
    return term;
  }

  private Term grouped(Term term) {
    return aggregation == null ? term : aggregation.replaceKey(term);
  }

  private Term bindPart(Expression expression) {
    Term term = grouped(checked(expression.position(), () -> Casts.storable(build(expression))));
    plan.origins().addOperand(term, expression);
    return term;
  }

  private Term build(Expression expression) {
    boolean isParameter = expression instanceof Expression.Reference name && isParameter(name);
    Term extended = isParameter ? null : extension.bind(expression);
    if (extended != null) {
      return extended;
    }
    return switch (expression) {
      case Expression.Over _ ->
          throw new InvalidCallException(
              "OVER is allowed only in the SELECT list of a query without aggregation, and cannot"
                  + " be nested.",
              "Compute it, or its inputs, in a subquery in FROM.");
      case Expression.Literal literal -> Term.literal(literal.value(), literal.type());
      case Expression.Reference reference -> reference(reference);
      case Expression.Operation operation -> operation(operation);
      case Expression.Cast cast when cast.isTry() ->
          Casts.tryCast(bindPart(cast.operand()), cast.type());
      case Expression.Cast cast -> Casts.cast(bindPart(cast.operand()), cast.type());
      case Expression.FieldAccess access -> field(bindPart(access.struct()), access.field());
      case Expression.StructConstructor struct -> struct(struct);
      case Expression.Call call -> call(call);
      case Expression.Subquery subquery -> subquery(subquery);
      case Expression.Exists _ ->
          throw new InvalidCallException(
              "EXISTS is allowed only in WHERE, with AND, OR and NOT, and not inside another"
                  + " EXISTS.",
              "Use a LEFT JOIN.");
      case Expression.Lambda _ ->
          throw new InvalidCallException(
              "A lambda is not allowed here.", "Pass it to TRANSFORM, FILTER or REDUCE.");
    };
  }

  private boolean isParameter(Expression.Reference reference) {
    return reference.source() == null
        && !reference.name().select(List.copyOf(parameters), Slot::name).isEmpty();
  }

  private Term reference(Expression.Reference reference) {
    Slot slot =
        isParameter(reference)
            ? reference.name().select(List.copyOf(parameters), Slot::name).getFirst()
            : scope.resolve(reference).slot();
    plan.markUsed(List.of(slot));
    return Term.of(slot);
  }

  private Term operation(Expression.Operation operation) {
    List<Term> operands = new ArrayList<>();
    boolean comparesTime = comparesTime(operation);
    for (Expression operand : operation.operands()) {
      Term term = bindPart(operand);
      boolean isTime = comparesTime && term.isConstant() && term.type() == Primitive.STRING;
      operands.add(
          isTime
              ? checked(
                  operand.position(), () -> Windows.millis(Casts.cast(term, Primitive.TIMESTAMP)))
              : term);
    }
    return Operators.apply(operation.operator(), operands);
  }

  /** ROWTIME and the bounds of a window are numbers, but can be compared with an ISO 8601 text. */
  private static boolean comparesTime(Expression.Operation operation) {
    return switch (operation.operator()) {
      case EQUAL, NOT_EQUAL, LESS, LESS_OR_EQUAL, GREATER, GREATER_OR_EQUAL, BETWEEN, IN ->
          operation.operands().stream()
              .anyMatch(operand ->
                  operand instanceof Expression.Reference reference
                      && TIME_COLUMNS.contains(reference.name().name()));
      default -> false;
    };
  }

  private static Term field(Term struct, Identifier name) {
    List<SqlType.Field> fields = fieldsOf(struct);
    List<SqlType.Field> found = name.select(fields, SqlType.Field::name);
    if (found.size() != 1) {
      throw new SqlException(
          name.position(),
          "The struct has " + (found.isEmpty() ? "no field " : "several fields ") + name + ".",
          Names.suggest(name.text(), fields.stream().map(SqlType.Field::name).toList()));
    }
    return Operators.field(struct, fields.indexOf(found.getFirst()));
  }

  static List<SqlType.Field> fieldsOf(Term term) {
    if (term.type() instanceof SqlType.Struct struct) {
      return struct.fields();
    }
    throw new InvalidCallException(
        term.type() + " has no fields.",
        "Use [] with an array or a map, and EXTRACTJSONFIELD with a string.");
  }

  private Term struct(Expression.StructConstructor struct) {
    List<Term> values = struct.operands().stream().map(this::bindPart).toList();
    List<String> names = struct.fields().stream().map(Identifier::name).toList();
    if (names.isEmpty() || Set.copyOf(names).size() < names.size()) {
      throw new InvalidCallException(
          "A struct needs one or more fields with distinct names.",
          "Write STRUCT(a := 1, b := 2).");
    }
    List<SqlType.Field> fields = new ArrayList<>();
    values.forEach(value -> fields.add(new SqlType.Field(names.get(fields.size()), value.type())));
    return Operators.struct(new SqlType.Struct(fields), values);
  }

  private Term subquery(Expression.Subquery subquery) {
    requireNoLambda("A subquery");
    Expression operand = subquery.operand();
    return subqueries.apply(subquery, operand == null ? null : bindPart(operand));
  }

  private Term call(Expression.Call call) {
    String name = functionName(call);
    if (!Functions.isAggregate(name)) {
      return Functions.call(name, new Call(call, this, null));
    } else if (aggregation == null) {
      throw new InvalidCallException(
          "The aggregate function " + name + " is not allowed here.",
          "Use it in SELECT, HAVING or ORDER BY, and not inside another aggregate function.");
    }
    return aggregate(call, new Binder(plan, aggregation.input(), subqueries), aggregation);
  }

  /** Binds the call of an aggregate function, whose arguments have their own binder. */
  Term aggregate(Expression.Call call, Binder arguments, Aggregates target) {
    return Functions.call(functionName(call), new Call(call, arguments, target));
  }

  private static String functionName(Expression.Call call) {
    if (call.distinct() && !call.name().equals("COUNT")) {
      throw new InvalidCallException(
          "Only COUNT accepts DISTINCT.", "Use COLLECT_SET, or a subquery with GROUP BY.");
    }
    return call.distinct() ? "COUNT_DISTINCT" : call.name();
  }

  private void requireNoLambda(String subject) {
    if (!parameters.isEmpty()) {
      throw new InvalidCallException(
          subject + " is not allowed in a lambda.", "Compute it in a subquery in FROM.");
    }
  }

  /** A call in this binder's clause, whose arguments can belong to an earlier stage. */
  private final class Call implements CallSite {
    private final Position position;
    private final List<Expression> operands;
    private final Binder binder;
    private final @Nullable Aggregates target;
    private final Map<Integer, Term> bound = new HashMap<>();

    Call(Expression.Call call, Binder binder, @Nullable Aggregates target) {
      this.target = target;
      this.position = call.position();
      this.operands = call.operands();
      this.binder = binder;
    }

    @Override
    public int size() {
      return operands.size();
    }

    @Override
    public @Nullable Term argument(int index) {
      Expression operand = operands.get(index);
      return operand instanceof Expression.Lambda
          ? null
          : bound.computeIfAbsent(
              index, _ -> binder == Binder.this ? bindPart(operand) : binder.bindWhole(operand));
    }

    @Override
    public @Nullable String keyword(int index) {
      return operands.get(index) instanceof Expression.Reference name ? name.name().name() : null;
    }

    @Override
    public @Nullable Term lambda(int index, List<SqlType> types) {
      if (!(operands.get(index) instanceof Expression.Lambda lambda)
          || lambda.parameters().size() != types.size()) {
        return null;
      }
      List<Slot> slots = new ArrayList<>();
      lambda
          .parameters()
          .forEach(name -> slots.add(plan.slot(name.name(), types.get(slots.size()))));
      slots.forEach(parameters::push);
      Term body = bindPart(lambda.body());
      slots.forEach(_ -> parameters.pop());
      return Term.lambda(slots, body);
    }

    @Override
    public Term aggregate(Aggregator aggregator, Term input) {
      return requireNonNull(target).add(position, aggregator, input);
    }

    @Override
    public List<Term> arrivalOrder() {
      return requireNonNull(target).arrivalOrder();
    }

    @Override
    public boolean retractsRows() {
      return requireNonNull(target).retractsRows();
    }

    @Override
    public boolean hasVersion2Limits() {
      return plan.version() == PlanVersion.V2;
    }

    @Override
    public Term explode(Term array) {
      requireNoLambda("EXPLODE");
      if (explosion == null) {
        throw new InvalidCallException(
            "EXPLODE is allowed only in the SELECT list of a query without aggregation.",
            "Move it to a subquery in FROM.");
      }
      return explosion.add(array);
    }
  }

  /** Returns the conditions that an expression combines with AND. */
  static List<Expression> conjuncts(Expression expression) {
    return expression instanceof Expression.Operation and && and.operator() == Operator.AND
        ? and.operands().stream().flatMap(operand -> conjuncts(operand).stream()).toList()
        : List.of(expression);
  }

  /** Returns whether an expression has the form {@code a = b}. */
  static boolean isEquality(Expression expression) {
    return expression instanceof Expression.Operation test && test.operator() == Operator.EQUAL;
  }
}
