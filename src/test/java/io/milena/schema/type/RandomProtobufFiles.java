package io.milena.schema.type;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Generates Protobuf files that protoc accepts. Every decision has its own number, so a second
 * version of a file can differ from the first in exactly one decision.
 */
final class RandomProtobufFiles {

  private static final List<String> SCALARS =
      List.of(
          "int32",
          "int64",
          "uint32",
          "sint32",
          "sint64",
          "bool",
          "string",
          "bytes",
          "fixed32",
          "sfixed32",
          "fixed64",
          "float",
          "double");

  private static final List<String> DEFAULTS =
      List.of(
          "string s%d = %d [default = \"a\\\"b\\\\c\\n\"];",
          "bytes s%d = %d [default = \"a\\001\\\\\"];",
          "int32 s%d = %d [default = -0x10];",
          "double s%d = %d [default = -inf];");

  private final long seed;
  private final String changed;
  private final String packageName;
  private final boolean isProto3;
  private final StringBuilder out = new StringBuilder();
  private final List<String> decisions = new ArrayList<>();

  private RandomProtobufFiles(long seed, String packageName, String changed) {
    this.seed = seed;
    this.packageName = packageName;
    this.changed = changed;
    this.isProto3 = choose("syntax", 3) > 0;
    out.append("syntax = \"proto%d\"; package %s;\n".formatted(isProto3 ? 3 : 2, packageName));
    out.append(
        "import \"google/protobuf/timestamp.proto\"; import \"google/protobuf/struct.proto\";\n");
    message("A", "A", 2);
    message("B", "B", 1);
    out.append("enum E { E0 = 0; E1 = 1; reserved 5 to max; }\n");
  }

  /** Returns two versions of a file. */
  static List<String> versions(long seed, String packageName) {
    RandomProtobufFiles first = new RandomProtobufFiles(seed, packageName, "");
    String changed = first.decisions.get(first.choose("change", first.decisions.size()));
    return List.of(
        first.out.toString(), new RandomProtobufFiles(seed, packageName, changed).out.toString());
  }

  private int choose(String decision, int choices) {
    decisions.add(decision);
    Random random = new Random((seed * 31 + decision.hashCode()) * 0x9E3779B97F4A7C15L >>> 16);
    return (random.nextInt(choices)
            + (decision.equals(changed) ? 1 + random.nextInt(choices - 1) : 0))
        % choices;
  }

  private void message(String name, String path, int depth) {
    out.append("message ").append(name).append(" {\n");
    for (int number = 1; number <= 4; number++) {
      field(path + "#" + number, number, depth);
      // Nested types hide the top-level type and the package of the same name.
      String nested = List.of("B", "google", "C", "shop").get(number - 1);
      if (depth > 0 && choose(path + "." + nested, 4) == 0) {
        message(nested, path + "." + nested, depth - 1);
      }
    }
    out.append(isProto3 ? "reserved 9, 11 to 12; reserved \"old\";" : "extensions 100 to max;");
    if (!isProto3 && path.equals("B")) {
      out.append(
          "extend .%s.A { optional %s more = 100; }".formatted(packageName, type("extension")));
    }
    out.append("}\n");
  }

  private void field(String id, int number, int depth) {
    String name = List.of("f_", "fooBar", "x_y_").get(choose(id + " name", 3)) + number;
    String declaration = "%s %s = %d".formatted(type(id), name, number);
    String singular = isProto3 ? "" : "optional ";
    out.append(
        switch (choose(id + " shape", 10)) {
          case 0 -> "";
          case 1 -> "repeated " + declaration + ";";
          case 2, 3 ->
              "map<%s, %s> %s = %d;"
                  .formatted(
                      List.of("string", "int32", "sint64").get(choose(id + " key", 3)),
                      type(id),
                      name,
                      number);
          case 4 ->
              "oneof o%d { %s; %s o_%d = %d; }"
                  .formatted(number, declaration, type(id + " other"), number, 20 + number);
          case 5 ->
              "optional " + declaration + " [deprecated = true, json_name = \"J" + number + "\"];";
          case 6 ->
              (isProto3 ? "" : "required ")
                  + "%s %s = %d;"
                      .formatted(SCALARS.get(choose(id + " scalar", SCALARS.size())), name, number);
          case 7 ->
              isProto3
                  ? declaration + ";"
                  : "optional "
                      + DEFAULTS
                          .get(choose(id + " default", DEFAULTS.size()))
                          .formatted(number, number);
          case 8 ->
              isProto3 || depth < 2
                  ? singular + declaration + ";"
                  : "optional group G%d = %d { optional %s g = 1; }"
                      .formatted(number, number, type(id));
          default -> singular + declaration + ";";
        });
    out.append('\n');
  }

  private String type(String id) {
    List<String> named =
        List.of(
            "A",
            "B",
            "E",
            "." + packageName + ".B",
            ".google.protobuf.Timestamp",
            ".google.protobuf.Struct");
    return choose(id + " kind", 3) == 0
        ? named.get(choose(id + " named", named.size()))
        : SCALARS.get(choose(id + " scalar", SCALARS.size()));
  }
}
