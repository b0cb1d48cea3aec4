package io.milena.connect.pipeline;

import io.milena.connect.pipeline.Finding.Severity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The settings of a pipeline while {@link Pipeline#translated} rewrites them. */
final class Translation {

  final Map<String, String> settings;
  final Map<String, Integer> lines;
  final List<Finding> findings = new ArrayList<>();

  /** The settings that a finding explains, so that the dry run does not report them as unknown. */
  final Set<String> explained = new HashSet<>();

  Translation(Map<String, String> settings, Map<String, Integer> lines) {
    this.settings = new LinkedHashMap<>(settings);
    this.lines = new HashMap<>(lines);
  }

  /** Returns a setting's value without surrounding blanks, or an empty string if it is not set. */
  String get(String setting) {
    return settings.getOrDefault(setting, "").strip();
  }

  /** Sets {@code successor}, and attributes it to the line of {@code origin}. */
  void set(String origin, String successor, String value) {
    settings.put(successor, value);
    lines.putIfAbsent(successor, lines.getOrDefault(origin, 0));
  }

  void report(Severity severity, String setting, String text) {
    explained.add(setting);
    findings.add(
        new Finding(Finding.Step.SETTINGS, severity, lines.getOrDefault(setting, 0), text));
  }
}
