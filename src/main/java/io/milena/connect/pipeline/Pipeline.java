package io.milena.connect.pipeline;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The parsed settings of a {@link PipelineFile}, with their line numbers. The supported formats are
 * properties and JSON, which all connector manuals use. HOCON is not supported, because {@code
 * transforms.a.type} would silently replace {@code transforms}.
 */
public final class Pipeline {

  /** The setting that names the connector. */
  public static final String CONNECTOR = "connector.class";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,199}");
  private static final Pattern SECRET =
      Pattern.compile(
          "(?i).*(password|secret|token|(api|access|private|keystore)\\.key|jaas\\.config|user\\.info)");

  /** The characters that would be lost when a line is parsed. */
  private static final Pattern UNPRINTABLE = Pattern.compile("\\p{Cc}|^\\p{Z}|\\p{Z}$");

  /** A backslash that is neither an escape of the format nor needed before its punctuation. */
  private static final Pattern DROPPED_BACKSLASH = Pattern.compile("\\\\[^tnrfu\\s=:#!\"']");

  /** Text that was copied from a web page can have no-break spaces around a setting's name. */
  private static final Pattern ASSIGNMENT = Pattern.compile("^\\h*([\\w.-]+)\\h*=\\h*");

  private final PipelineFile file;
  private final Map<String, String> settings = new LinkedHashMap<>();
  private final Map<String, Integer> lines = new HashMap<>();
  private final List<Finding> findings = new ArrayList<>();
  private final Set<String> explained = new HashSet<>();

  /** Parses as much of a file as possible. Errors are reported by {@link #errors}. */
  public Pipeline(PipelineFile file) {
    this.file = file;
    if (file.fileName().endsWith(".json")) {
      readJson();
    } else if (file.fileName().endsWith(".properties")) {
      readProperties();
    } else {
      fault(
          0,
          "a pipeline file must be named NAME.properties (lines of 'setting = value') or NAME.json:"
              + " rename the file");
    }
    if (!NAME.matcher(name()).matches()) {
      fault(
          0,
          "'%s' is not a valid pipeline name: use letters, digits, '.', '_' and '-'"
              .formatted(name()));
    }
    if (!declaredName().equals(name())) {
      findings.add(
          new Finding(
              Finding.Step.SETTINGS,
              Finding.Severity.WARNING,
              line("name"),
              "the pipeline is named '%s' after its file, not '%s': rename the file to keep the offsets of an earlier connector of that name"
                  .formatted(name(), declaredName())));
    }
  }

  private Pipeline(Pipeline written, Translation translation) {
    file = written.file;
    settings.putAll(translation.settings);
    lines.putAll(translation.lines);
    findings.addAll(written.findings);
    findings.addAll(translation.findings);
    explained.addAll(translation.explained);
  }

  /**
   * Returns this pipeline with outdated settings and those of Confluent's Elasticsearch sink
   * translated. {@link #findings} reports each translation.
   *
   * @param isInstalled whether the worker has a connector class; an installed one is not replaced
   */
  public Pipeline translated(Predicate<String> isInstalled) {
    Translation translation = new Translation(settings, lines);
    RenamedSettings.translate(translation);
    ElasticsearchSettings.translate(translation, isInstalled);
    return new Pipeline(this, translation);
  }

  /** Returns a copy in which some settings are added or replaced. */
  public Pipeline with(Map<String, String> values) {
    Translation changed = new Translation(settings, lines);
    changed.settings.putAll(values);
    changed.explained.addAll(explained);
    return new Pipeline(this, changed);
  }

  /** Returns settings in the format of a properties file, with the connector first. */
  public static String format(Map<String, String> settings) {
    return settings.entrySet().stream()
        .sorted(
            Comparator.comparing(
                    (Map.Entry<String, String> each) -> !each.getKey().equals(CONNECTOR))
                .thenComparing(Map.Entry::getKey))
        .map(each ->
            escaped(each.getKey()).replaceAll("[ :=#!]", "\\\\$0")
                + " = "
                + escaped(each.getValue())
                + "\n")
        .collect(Collectors.joining());
  }

  private static String escaped(String text) {
    return UNPRINTABLE
        .matcher(text.replace("\\", "\\\\"))
        .replaceAll(found -> "\\\\u%04x".formatted((int) found.group().charAt(0)));
  }

  /** Returns the value of the setting {@code name}, or the pipeline's name if it is not set. */
  public String declaredName() {
    return settings.getOrDefault("name", name());
  }

  /** Returns whether one of the {@link #findings} explains what happens to a setting. */
  public boolean isExplained(String setting) {
    return explained.contains(setting);
  }

  /** Returns the results of reading and translating the file, including its {@link #errors}. */
  public List<Finding> findings() {
    return List.copyOf(findings);
  }

  public PipelineFile file() {
    return file;
  }

  public String name() {
    return file.name();
  }

  /** Returns the settings in the order of the file. */
  public Map<String, String> settings() {
    return Collections.unmodifiableMap(settings);
  }

  /** Returns the 1-based line of a setting, or 0 if it is not set. */
  public int line(String setting) {
    return lines.getOrDefault(setting, 0);
  }

  /** Returns the errors found in the file. */
  public List<Finding> errors() {
    return findings.stream().filter(each -> each.severity() == Finding.Severity.ERROR).toList();
  }

  /** Returns whether the pipeline specifies topics to consume, as every sink must. */
  public boolean readsTopics() {
    // In MirrorMaker, these settings name topics of another cluster.
    return (settings.containsKey("topics") || settings.containsKey("topics.regex"))
        && !settings.getOrDefault(CONNECTOR, "").matches(".*(Source|Mirror).*");
  }

  /** Returns the items of a comma-separated setting; empty if it is not set. */
  public static List<String> items(Map<String, String> settings, String setting) {
    return Stream.of(settings.getOrDefault(setting, "").split(","))
        .map(String::strip)
        .filter(item -> !item.isEmpty())
        .toList();
  }

  /** Returns whether a setting's name indicates that its value must be hidden. */
  public static boolean isSecret(String setting) {
    return SECRET.matcher(setting).matches();
  }

  private void readProperties() {
    List<String> text = file.text().lines().map(String::strip).toList();
    int next = 0;
    while (next < text.size()) {
      String entry = ASSIGNMENT.matcher(text.get(next++)).replaceFirst("$1=");
      int line = next;
      if (entry.startsWith("#") || entry.startsWith("!")) {
        continue;
      }
      while (isContinued(entry) && next < text.size()) {
        entry += "\n" + text.get(next++);
      }
      Properties one = new Properties();
      try {
        one.load(new StringReader(entry));
      } catch (IOException | IllegalArgumentException _) {
        fault(line, "invalid escape sequence: write a literal backslash as two backslashes");
      }
      one.forEach((setting, value) -> put(setting.toString(), value.toString(), line));
      if (DROPPED_BACKSLASH.matcher(entry.replace("\\\\", "")).find()) {
        findings.add(
            new Finding(
                Finding.Step.SETTINGS,
                Finding.Severity.WARNING,
                line,
                "a properties file drops a single backslash: write it twice, as in \\\\w"));
      }
    }
  }

  private static boolean isContinued(String line) {
    return line.replace("\\\\", "").endsWith("\\");
  }

  private void readJson() {
    try (JsonParser json = new JsonFactory().createParser(file.text())) {
      if (json.nextToken() == JsonToken.START_OBJECT) {
        readObject(json);
        if (json.nextToken() != null) {
          fault(
              json.currentTokenLocation().getLineNr(),
              "more JSON follows the settings: put each pipeline in a file of its own");
        }
      } else {
        fault(1, "expected a JSON object of settings");
      }
    } catch (JsonProcessingException wrong) {
      fault(
          wrong.getLocation() == null ? 0 : wrong.getLocation().getLineNr(),
          "invalid JSON: " + wrong.getOriginalMessage());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Reads settings at the top level, or inside {@code config} as in Connect's REST API. */
  private void readObject(JsonParser json) throws IOException {
    boolean isResponse = false;
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String setting = json.currentName();
      int line = json.currentTokenLocation().getLineNr();
      JsonToken value = json.nextToken();
      if (value == JsonToken.START_OBJECT && setting.equals("config")) {
        isResponse = true;
        readObject(json);
      } else if ((setting.equals("tasks") && value == JsonToken.START_ARRAY)
          || (setting.equals("type")
              && isResponse
              && json.getText().matches("source|sink|unknown"))) {
        json.skipChildren(); // Connect's responses describe the connector with these.
      } else if (value.isScalarValue() && value != JsonToken.VALUE_NULL) {
        put(setting, json.getText(), line);
      } else {
        fault(
            line,
            setting
                + " must be a string, a number or a boolean; write a list as a comma-separated"
                + " string");
        json.skipChildren();
      }
    }
  }

  private void put(String setting, String value, int line) {
    String before = settings.put(setting, value);
    if (before != null && !before.equals(value)) {
      fault(
          line,
          "%s is already set in line %d: remove one of them".formatted(setting, line(setting)));
    }
    lines.put(setting, line);
  }

  private void fault(int line, String text) {
    findings.add(new Finding(Finding.Step.SETTINGS, Finding.Severity.ERROR, line, text));
  }
}
