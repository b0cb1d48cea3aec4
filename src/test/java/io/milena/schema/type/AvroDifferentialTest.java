package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.SchemaCompatibilityType;
import org.junit.jupiter.api.Test;

/**
 * Compares the registry's verdicts with those of Avro's checker. The registry gets each schema
 * split into references and reads it back from its stored text; Avro gets the whole original.
 */
@Seeded(blocksRelease = false)
class AvroDifferentialTest {

  private static final List<String> PRIMITIVES =
      List.of(
          "'int'",
          "'long'",
          "'float'",
          "'double'",
          "'string'",
          "'bytes'",
          "'boolean'",
          "{'type':'int','logicalType':'date'}");

  /** Generates a schema. Versions with the same seed differ in a few decisions. */
  private static final class Generator {
    private final long seed;
    private final Random changes;
    private final boolean usesReferences;
    private final List<ReferencedSchema> referred = new ArrayList<>();

    Generator(long seed, int version, boolean usesReferences) {
      this.seed = seed;
      this.changes = new Random((seed + version) * 0x9E3779B97F4A7C15L >>> 16);
      this.usesReferences = usesReferences;
    }

    private int choose(String decision, int choices) {
      Random random = new Random((seed * 31 + decision.hashCode()) * 0x9E3779B97F4A7C15L >>> 16);
      return (changes.nextInt(25) == 0 ? changes : random).nextInt(choices);
    }

    String record(String name, String namespace, int depth) {
      List<String> fields = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        String id = name + "_" + i;
        String type = type(id, namespace + "." + name, depth);
        int shape = choose(id + " shape", 4);
        fields.add(
            shape == 0
                ? "{'name':'f%d','type':['null',%s],'default':null}".formatted(i, type)
                : "{'name':'%s%d','aliases':['%s%2$d'],'type':%s}"
                    .formatted(shape == 1 ? "g" : "f", i, shape == 1 ? "f" : "h", type));
      }
      return "{'type':'record','name':'%s','namespace':'%s','fields':[%s]}"
          .formatted(name, namespace, String.join(",", fields));
    }

    private String type(String id, String enclosing, int depth) {
      String primitive = PRIMITIVES.get(choose(id + " primitive", PRIMITIVES.size()));
      String namespace = "n" + choose(id + " namespace", 2);
      return switch (choose(id + " kind", depth > 0 ? 8 : 6)) {
        case 0 -> "{'type':'array','items':'%s'}".formatted(enclosing);
        case 1 -> "{'type':'map','values':[%s,'null']}".formatted(primitive);
        case 2 ->
            named(
                namespace + "." + id,
                "{'type':'enum','name':'%s.%s','symbols':['A'%s}"
                    .formatted(
                        namespace,
                        id,
                        List.of("]", ",'B']", "],'default':'A'").get(choose(id + " symbols", 3))));
        case 3 ->
            named(
                namespace + "." + id,
                "{'type':'fixed','name':'%s.%s','size':%d}"
                    .formatted(namespace, id, 1 + choose(id + " size", 2)));
        case 4, 5 -> primitive;
        default -> named(namespace + "." + id, record(id, namespace, depth - 1));
      };
    }

    private String named(String name, String definition) {
      if (!usesReferences) {
        return definition;
      }
      referred.add(new ReferencedSchema(name, definition.replace('\'', '"')));
      return "'" + name + "'";
    }
  }

  private static Schema whole(long seed, int version) {
    return new Schema.Parser()
        .parse(new Generator(seed, version, false).record("R", "n0", 2).replace('\'', '"'));
  }

  private static ParsedSchema stored(long seed, int version) throws InvalidSchemaException {
    Generator generator = new Generator(seed, version, seed % 2 == 0);
    ParsedSchema sent =
        ParsedSchema.of(
            "AVRO", generator.record("R", "n0", 2).replace('\'', '"'), generator.referred, true);
    return ParsedSchema.of(
        "AVRO", version == 0 ? sent.text() : sent.normalized(), generator.referred, false);
  }

  @Test
  void verdictsEqualThoseOfAvrosChecker() throws Exception {
    List<Boolean> verdicts = new ArrayList<>();
    for (long seed : Seeds.range(500)) {
      List<Schema> originals = List.of(whole(seed, 0), whole(seed, 1));
      List<ParsedSchema> stored = List.of(stored(seed, 0), stored(seed, 1));
      for (int reader = 0; reader < 2; reader++) {
        assertThat(new Schema.Parser().parse(stored.get(reader).text("resolved")))
            .as("-Dmilena.seed=%d", seed)
            .isEqualTo(originals.get(reader));
        boolean expected =
            SchemaCompatibility.checkReaderWriterCompatibility(
                        originals.get(reader), originals.get(1 - reader))
                    .getType()
                == SchemaCompatibilityType.COMPATIBLE;
        List<String> reasons = stored.get(reader).incompatibilities(stored.get(1 - reader));
        assertThat(reasons.isEmpty())
            .as("-Dmilena.seed=%d: %s%n%s", seed, reasons, originals)
            .isEqualTo(expected);
        verdicts.add(expected);
      }
    }
    if (!Seeds.isReplay()) {
      assertThat(verdicts).contains(true, false);
    }
  }
}
