package io.milena.schema.type;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.Incompatibility;
import org.apache.avro.SchemaCompatibility.SchemaIncompatibilityType;

/**
 * Describes the results of Avro's compatibility check, and names the field that each is about.
 *
 * <p>Avro locates a field by its index, and reports any change inside an optional record only as a
 * missing union branch.
 */
final class AvroIncompatibilities {

  private static final int REASONS_MAX = 50;

  /** Each union that is explained costs another compatibility check. */
  private int checksLeft = 8;

  private AvroIncompatibilities() {}

  /** Returns why {@code reader} cannot read data written with {@code writer}; empty if it can. */
  static List<String> of(Schema reader, Schema writer) {
    AvroIncompatibilities explainer = new AvroIncompatibilities();
    return check(reader, writer).stream()
        .limit(REASONS_MAX)
        .map(each ->
            "%s at %s: %s%s"
                .formatted(
                    each.getType(),
                    each.getLocation(),
                    each.getMessage(),
                    explainer.explain(reader, each, List.of())))
        .toList();
  }

  private static List<Incompatibility> check(Schema reader, Schema writer) {
    return SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
        .getResult()
        .getIncompatibilities();
  }

  private String explain(Schema reader, Incompatibility found, List<String> outerFields) {
    List<String> steps = Arrays.asList(found.getLocation().split("/"));
    List<String> fields = new ArrayList<>(outerFields);
    Schema type = reader;
    for (Iterator<String> step = steps.iterator(); step.hasNext(); ) {
      String next = step.next();
      if (next.equals("fields") && type.getType() == Schema.Type.RECORD) {
        int index = Integer.parseInt(step.next());
        if (index >= type.getFields().size()) {
          return "";
        }
        fields.add(type.getFields().get(index).name());
        type = type.getFields().get(index).schema();
      } else if (next.equals("items") && type.getType() == Schema.Type.ARRAY) {
        type = type.getElementType();
      } else if (next.equals("values") && type.getType() == Schema.Type.MAP) {
        type = type.getValueType();
      }
    }
    Schema fragment = found.getWriterFragment();
    if (found.getType() == SchemaIncompatibilityType.MISSING_UNION_BRANCH
        && found.getReaderFragment().isUnion()
        && checksLeft-- > 0) {
      // For a writer's union, the location ends with the index of the branch.
      List<Schema> branches = fragment.isUnion() ? fragment.getTypes() : List.of(fragment);
      String last = steps.isEmpty() ? "" : steps.getLast();
      int index = last.matches("\\d+") ? Integer.parseInt(last) : 0;
      Schema written = branches.get(Math.min(index, branches.size() - 1));
      Optional<String> inner =
          found.getReaderFragment().getTypes().stream()
              .filter(branch -> branch.getName().equals(written.getName()))
              .findFirst()
              .flatMap(branch ->
                  check(branch, written).stream()
                      .findFirst()
                      .map(each -> explain(branch, each, fields)));
      if (inner.isPresent()) {
        return inner.get();
      }
    }
    return fields.isEmpty()
        ? ""
        : " (field '%s' %s)"
            .formatted(
                String.join(".", fields),
                found.getType() == SchemaIncompatibilityType.READER_FIELD_MISSING_DEFAULT_VALUE
                    ? "is in only one of the schemas and has no default"
                    : "has an incompatible type");
  }
}
