package io.milena.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that links between pages, and references from code to pages, have a target. */
class LinksTest {
  private static final List<String> DIRECTORIES =
      List.of("bench", "bin", "config", "deploy", "docs", "examples", "src");
  private static final Pattern CODE = Pattern.compile("(?ms)^ *```.*?^ *```|`[^`\n]*`");
  private static final Pattern FENCED_CODE = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern RELATIVE_LINK = Pattern.compile("]\\((?!\\w+:)([^)\\s]+)\\)");
  private static final Pattern PAGE_PATH =
      Pattern.compile("(?<![\\w/])(?:docs|deploy)/[\\w/-]+\\.md(?:#[\\w-]+)?");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");

  @Test
  void everyRelativeLinkHasATarget() throws IOException {
    List<Path> pages = files().stream().filter(LinksTest::isPage).toList();
    List<String> broken = new ArrayList<>();
    for (Path page : pages) {
      Matcher link = RELATIVE_LINK.matcher(CODE.matcher(Files.readString(page)).replaceAll(""));
      while (link.find()) {
        String target = link.group(1);
        String relative = target.startsWith("#") ? page.getFileName() + target : target;
        if (!exists(page.resolveSibling(relative).toString())) {
          broken.add(page + ": " + target);
        }
      }
    }

    assertThat(pages).contains(Path.of("README.md"), Path.of("docs/README.md"));
    assertThat(broken).isEmpty();
  }

  @Test
  void everyPageThatAFileMentionsExists() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path file : files()) {
      // This charset decodes any bytes, so binary files need no special treatment.
      String text = Files.readString(file, ISO_8859_1);
      if (text.contains(".md")) {
        Matcher mention = PAGE_PATH.matcher(text);
        while (mention.find()) {
          if (!exists(mention.group())) {
            broken.add(file + ": " + mention.group());
          }
        }
      }
    }

    assertThat(broken).isEmpty();
  }

  private static boolean exists(String target) throws IOException {
    String[] pathAndAnchor = target.split("#", 2);
    Path file = Path.of(pathAndAnchor[0]);
    return Files.exists(file)
        && (pathAndAnchor.length == 1 || !isPage(file) || anchors(file).contains(pathAndAnchor[1]));
  }

  /** Returns the anchors that GitHub generates for the headings of a page. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>();
    Matcher heading = HEADING.matcher(FENCED_CODE.matcher(Files.readString(page)).replaceAll(""));
    while (heading.find()) {
      String anchor =
          heading.group(1).toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
      String unique = anchor;
      for (int repetition = 1; !anchors.add(unique); repetition++) {
        unique = anchor + "-" + repetition;
      }
    }
    return anchors;
  }

  private static boolean isPage(Path file) {
    return file.toString().endsWith(".md");
  }

  private static List<Path> files() throws IOException {
    List<Path> files = new ArrayList<>();
    try (Stream<Path> root = Files.list(Path.of(""))) {
      root.filter(file -> isPage(file) || file.endsWith("pom.xml")).forEach(files::add);
    }
    for (String directory : DIRECTORIES) {
      try (Stream<Path> tree = Files.walk(Path.of(directory))) {
        tree.filter(Files::isRegularFile)
            .filter(file -> !file.toString().contains("/node_modules/"))
            .forEach(files::add);
      }
    }
    return files;
  }
}
