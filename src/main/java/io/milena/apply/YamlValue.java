package io.milena.apply;

import io.milena.cli.CliException;
import io.milena.common.Spelling;
import io.milena.common.notation.InputException;
import io.milena.schema.RegistryException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A value in a YAML file, which knows its position. A scalar is the text that was written, so that
 * names such as {@code no} and {@code 010} stay what they are. Every method throws a {@link
 * CliException} with the position and the remedy if the value has another form.
 *
 * @param key the key under which the value is found, for messages
 */
record YamlValue(Path file, int line, String key, Node node) {

  private static final int MISSPELLED_LETTERS_MAX = 2;

  /** Parses the documents of a file, without the empty ones. */
  static List<YamlValue> parse(Path file, String text) {
    LoaderOptions options = new LoaderOptions();
    options.setCodePointLimit(Integer.MAX_VALUE);
    // An alias is never expanded, and is followed only as deep as the format is.
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    List<YamlValue> documents = new ArrayList<>();
    try {
      for (Node node : new Yaml(options).composeAll(new StringReader(text))) {
        documents.add(new YamlValue(file, lineOf(node), "the file", node));
      }
    } catch (MarkedYAMLException invalid) {
      // The full message would quote the line, which may have a password.
      throw CliException.usage(
          "%s:%d: this is not valid YAML (%s): check the indentation, and quote values with special characters, such as '*'"
              .formatted(file, invalid.getProblemMark().getLine() + 1, invalid.getProblem()));
    } catch (YAMLException invalid) {
      throw CliException.usage(
          "%s: this is not valid YAML: %s".formatted(file, invalid.getMessage()));
    }
    return documents.stream().filter(each -> !each.isEmpty()).toList();
  }

  private static int lineOf(Node node) {
    return node.getStartMark().getLine() + 1;
  }

  String origin() {
    return file + ":" + line;
  }

  CliException error(String problem) {
    return CliException.usage(origin() + ": " + problem);
  }

  /** Runs a check of another command, and adds the position to its failure. */
  <T> T checked(Supplier<T> check) {
    try {
      return check.get();
    } catch (CliException
        | InputException
        | RegistryException
        | KafkaException
        | IllegalArgumentException e) {
      throw error(String.valueOf(e.getMessage()));
    }
  }

  boolean isEmpty() {
    return node.getTag().equals(Tag.NULL);
  }

  boolean isMapping() {
    return node instanceof MappingNode;
  }

  String text() {
    if (isEmpty()) {
      throw error("%s has no value: add one, or write '' for an empty text".formatted(key));
    }
    return scalar(node);
  }

  private String scalar(Node scalar) {
    if (!(scalar instanceof ScalarNode text)) {
      throw error(key + " must be a single value: quote it if it has brackets or braces");
    }
    if (!text.getTag().startsWith(Tag.PREFIX) || text.getTag().equals(Tag.BINARY)) {
      throw error("tags are not supported: remove the tag, or quote a value that begins with '!'");
    }
    return text.getValue();
  }

  int positive(int max) {
    if (!text().matches("[1-9]\\d{0,9}") || Long.parseLong(text()) > max) {
      throw error("%s must be a whole number from 1 to %d".formatted(key, max));
    }
    return Integer.parseInt(text());
  }

  boolean isTrue() {
    if (!text().matches("(?i)true|false")) {
      throw error(key + " must be true or false");
    }
    return Boolean.parseBoolean(text());
  }

  List<YamlValue> items() {
    if (!(node instanceof SequenceNode list)) {
      throw error(key + " must be a list: begin each entry with '- ', or write [] for none");
    }
    return list.getValue().stream()
        .map(item -> new YamlValue(file, lineOf(item), "an entry of " + key, item))
        .toList();
  }

  /** Returns the items of a list that is not empty, or else this value. */
  List<YamlValue> oneOrMore() {
    List<YamlValue> values = node instanceof SequenceNode ? items() : List.of(this);
    if (values.isEmpty()) {
      throw error(key + " is empty: add a value");
    }
    return values;
  }

  /** Returns the entries of a mapping, in the order of the file. */
  Map<String, YamlValue> entries() {
    if (!(node instanceof MappingNode mapping)) {
      throw error(key + " must be a mapping: write indented lines of 'NAME: ...', or {} for none");
    }
    Map<String, YamlValue> entries = new LinkedHashMap<>();
    for (NodeTuple entry : mapping.getValue()) {
      String name = scalar(entry.getKeyNode());
      YamlValue value = new YamlValue(file, lineOf(entry.getKeyNode()), name, entry.getValueNode());
      YamlValue first = entries.put(name, value);
      if (first != null) {
        throw value.error("'%s' is already in line %d: remove one".formatted(name, first.line));
      }
    }
    return entries;
  }

  /** Returns the entries of a mapping that has only known keys. A missing value has none. */
  Map<String, YamlValue> fields(List<String> known) {
    Map<String, YamlValue> fields = isEmpty() ? Map.of() : entries();
    fields.forEach((name, value) -> {
      if (!known.contains(name)) {
        throw value.error(
            "unknown key '%s': %s"
                .formatted(
                    name,
                    Spelling.nearest(name, known, MISSPELLED_LETTERS_MAX)
                        .map(similar -> "did you mean " + similar + "?")
                        .orElse("the keys here are " + String.join(", ", known))));
      }
    });
    return fields;
  }

  /** Returns a field of this mapping that must be present. */
  YamlValue required(String name) {
    YamlValue value = isEmpty() ? null : entries().get(name);
    if (value == null) {
      throw error("%s needs the key '%s': add it".formatted(key, name));
    }
    return value;
  }
}
