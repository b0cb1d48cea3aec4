package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.Seeded;
import io.milena.Seeds;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the compatibility verdicts for random JSON Schemas against the validator. */
class JsonSchemaPropertyTest {

  private static final int VALUES = 100;
  private static final int CHANGES = 4;

  private static JsonSchema parse(JsonNode schema) throws InvalidSchemaException {
    return (JsonSchema) ParsedSchema.of("JSON", schema.toString(), List.of(), false);
  }

  /** A schema with the validator's verdict for each sample value. */
  private record Sampled(JsonSchema schema, List<Boolean> verdicts) {
    static Sampled of(JsonNode json, List<JsonNode> values) throws InvalidSchemaException {
      JsonSchema schema = parse(json);
      JsonValidator validator = new JsonValidator(schema);
      List<Optional<String>> faults =
          values.stream().map(each -> validator.fault(each, () -> false)).toList();
      assertThat(faults.stream().flatMap(Optional::stream))
          .as(schema.text())
          .noneMatch(each -> each.startsWith(JsonValidator.UNDECIDED));
      return new Sampled(schema, faults.stream().map(Optional::isEmpty).toList());
    }

    /** Returns the index of a value that is valid here but not under {@code next}, or -1. */
    int lostBy(Sampled next) {
      for (int i = 0; i < verdicts.size(); i++) {
        if (verdicts.get(i) && !next.verdicts.get(i)) {
          return i;
        }
      }
      return -1;
    }
  }

  @Test
  @Tag("slow")
  @Seeded(blocksRelease = false)
  void anAcceptedChangeKeepsEveryValidRecordValid() throws Exception {
    int harmful = 0;
    int harmless = 0;
    int accepted = 0;
    for (long seed : Seeds.range(120)) {
      RandomJsonSchemas random = new RandomJsonSchemas(seed);
      List<JsonNode> values = Stream.generate(() -> random.value(2)).limit(VALUES).toList();
      ObjectNode document = random.document();
      Sampled original = Sampled.of(document, values);
      for (int change = 0; change < CHANGES; change++) {
        ObjectNode once = random.changed(document);
        Sampled changed = Sampled.of(change == 0 ? random.changed(once) : once, values);
        for (List<Sampled> pair : List.of(List.of(original, changed), List.of(changed, original))) {
          JsonSchema writer = pair.getFirst().schema();
          JsonSchema reader = pair.getLast().schema();
          List<String> differences = reader.incompatibilities(writer);
          int lost = pair.getFirst().lostBy(pair.getLast());
          if (lost >= 0) {
            harmful++;
            assertThat(differences)
                .as(
                    "-Dmilena.seed=%d: %s is valid under%n%s%nbut not under%n%s",
                    seed, values.get(lost), writer.text(), reader.text())
                .isNotEmpty();
          } else {
            harmless++;
            accepted += differences.isEmpty() ? 1 : 0;
          }
        }
      }
    }
    if (!Seeds.isReplay()) {
      // Rejecting everything would be sound too, and so would values that never hit a difference.
      assertThat(accepted).isGreaterThan(harmless * 9 / 10);
      assertThat(harmful).isGreaterThan(harmless / 20);
    }
  }

  /**
   * Uses fixed seeds, because the check is sound but not complete: it cannot prove every
   * equivalence, for example of schemas that refer to themselves under {@code not}. New seeds would
   * therefore fail unrelated commits.
   */
  @Test
  void aSchemaIsCompatibleWithItsRespellings() throws Exception {
    for (long seed :
        Seeds.isReplay() ? List.of(Seeds.single()) : LongStream.range(0, 600).boxed().toList()) {
      RandomJsonSchemas random = new RandomJsonSchemas(seed);
      ObjectNode document = random.document();
      JsonSchema original = parse(document);
      JsonSchema respelled = parse(random.respelled(document));
      assertThat(
              List.of(
                  original.incompatibilities(parse(document)),
                  original.incompatibilities(respelled),
                  respelled.incompatibilities(original)))
          .as("-Dmilena.seed=%d:%n%s%n%s", seed, original.text(), respelled.text())
          .allMatch(List::isEmpty);
    }
  }
}
