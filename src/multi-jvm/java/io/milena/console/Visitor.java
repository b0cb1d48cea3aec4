package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.Answers;
import io.milena.node.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Somebody at the console who has a keyboard and no mouse, and knows things by their labels. */
public final class Visitor implements AutoCloseable {

  /** Where pictures go; those of the docs are copied from there. */
  private static final Path PICTURES = Path.of("target/console");

  private static final int TABS_MAX = 300;
  private static final String LABEL =
      "(it => (it.ariaLabel ?? (it.labels?.[0]?.querySelector('span') ?? it.labels?.[0] ??"
          + " it).innerText).trim())";

  private final Chromium browser;
  private final String console;
  private final Path downloads;
  private final List<String> errors = new CopyOnWriteArrayList<>();
  private final Set<String> requestsUnderWay = ConcurrentHashMap.newKeySet();

  /**
   * @param node what comes before the path in its URLs
   */
  public Visitor(Path directory, String node) throws Exception {
    console = node + "/console/#";
    downloads = directory.resolve("downloads");
    browser = new Chromium(directory.resolve("profile"), this::on);
    for (String domain : List.of("Runtime", "Log", "Network")) {
      browser.call(domain + ".enable", Map.of());
    }
    browser.call(
        "Browser.setDownloadBehavior",
        Map.of("behavior", "allow", "downloadPath", downloads.toString()));
    // A zone other than UTC exposes times that are shown in one zone and parsed in another.
    browser.call("Emulation.setTimezoneOverride", Map.of("timezoneId", "Europe/Berlin"));
    look(1280, "light");
  }

  private void on(String event, JsonNode said) {
    switch (event) {
      case "Runtime.exceptionThrown", "Runtime.consoleAPICalled" -> errors.add(said.toString());
      case "Log.entryAdded" -> {
        if (said.at("/entry/level").asText().equals("error")) {
          errors.add(said.at("/entry/text").asText() + " " + said.at("/entry/url").asText());
        }
      }
      case "Network.requestWillBeSent" -> requestsUnderWay.add(said.path("requestId").asText());
      case "Network.loadingFinished", "Network.loadingFailed" ->
          requestsUnderWay.remove(said.path("requestId").asText());
      default -> {}
    }
  }

  /** Follows a link, such as /topics/orders, and waits for the page to have each of the texts. */
  public void open(String address, String... texts) throws Exception {
    browser.call("Page.navigate", Map.of("url", console + address));
    evaluate("new Promise(done => requestAnimationFrame(() => setTimeout(done)))");
    sees(texts);
  }

  /** Goes to another site. The browser keeps the page, frozen, for its button Back. */
  public void leave() throws Exception {
    browser.call("Page.navigate", Map.of("url", "about:blank"));
    // Of a frozen page the browser does not tell that its requests have ended.
    evaluate("0");
    requestsUnderWay.clear();
  }

  /** Waits until the page has each of the texts; all white space in it is one blank. */
  public void sees(String... texts) throws Exception {
    until(() -> Stream.of(texts).allMatch(text()::contains), "it shows " + List.of(texts));
  }

  /** Waits until the page has this text no longer. */
  public void seesNo(String text) throws Exception {
    until(() -> !text().contains(text), "it does not show " + text);
  }

  public String text() throws Exception {
    return evaluate(
            "new Promise(done => requestAnimationFrame(() => done(document.body?.innerText)))")
        .asText()
        .replaceAll("\\s+", " ");
  }

  private void until(Callable<Boolean> condition, String what) throws Exception {
    try {
      Await.until(condition, what);
    } catch (AssertionError late) {
      throw new AssertionError(
          late.getMessage() + "\nthe page: " + text() + "\nits log: " + errors, late);
    }
  }

  /**
   * Goes to the next button or link with this label, or record with this in its line, and presses
   * Enter.
   */
  public void press(String label) throws Exception {
    tabTo(label);
    enter();
  }

  /** Types over what is in a field. */
  public void type(String label, String text) throws Exception {
    tabTo(label);
    browser.call(
        "Input.dispatchKeyEvent",
        Map.of("type", "keyDown", "commands", List.of("selectAll", "delete")));
    browser.call("Input.insertText", Map.of("text", text));
  }

  /** Chooses from a list by the first letter, or ticks a box by a blank. */
  public void choose(String label, char letter) throws Exception {
    tabTo(label);
    key(String.valueOf(letter), Character.toUpperCase(letter), String.valueOf(letter));
  }

  public void enter() throws Exception {
    key("Enter", '\r', "\r");
  }

  private void tabTo(String label) throws Exception {
    String isIt =
        "(it => it.matches('a, button, input, select, textarea') ? %1$s(it) === %2$s : it.matches('summary') && %1$s(it).includes(%2$s))"
            .formatted(LABEL, Answers.JSON.writeValueAsString(label));
    until(
        () ->
            evaluate(
                    "[...(document.querySelector('dialog') ?? document).querySelectorAll('*')].some"
                        + isIt)
                .asBoolean(),
        "there is " + label);
    for (int tabs = 0; !evaluate(isIt + "(document.activeElement)").asBoolean(); tabs++) {
      assertThat(tabs).as("tabs to reach %s", label).isLessThan(TABS_MAX);
      key("Tab", '\t', "");
    }
  }

  private void key(String name, int code, String text) throws Exception {
    for (String type : List.of("keyDown", "keyUp")) {
      browser.call(
          "Input.dispatchKeyEvent",
          Map.of("type", type, "key", name, "windowsVirtualKeyCode", code, "text", text));
    }
  }

  /**
   * The page as it is now has no finding of axe-core, in light at a desk and in dark on a phone, is
   * no wider than either, and has logged no error. Leaves a picture of both.
   */
  public void inspect(String picture) throws Exception {
    if (!evaluate("'axe' in window").asBoolean()) {
      evaluate(axe());
    }
    inspect(picture + "-phone", 390, "dark");
    inspect(picture, 1280, "light");
    assertThat(takeErrors()).isEmpty();
  }

  private void inspect(String picture, int width, String scheme) throws Exception {
    look(width, scheme);
    JsonNode findings =
        evaluate(
            """
            axe.run({resultTypes: ['violations'], preload: false}).then(result => result.violations.flatMap(
                rule => rule.nodes.map(node => `${node.html}: ${node.failureSummary}`)))\
            """);
    assertThat(findings.toString()).as(picture).isEqualTo("[]");
    assertThat(evaluate("document.documentElement.scrollWidth").asInt())
        .as("width of " + picture)
        .isEqualTo(width);
    evaluate("scrollTo(0, 0); document.getElementById('toast').replaceChildren()");
    String png =
        browser
            .call("Page.captureScreenshot", Map.of("optimizeForSpeed", true))
            .path("data")
            .asText();
    Files.write(
        Files.createDirectories(PICTURES).resolve(picture + ".png"),
        Base64.getDecoder().decode(png));
  }

  private static String axe() throws IOException {
    Properties jar = new Properties();
    try (InputStream in =
        Visitor.class.getResourceAsStream(
            "/META-INF/maven/org.webjars.npm/axe-core/pom.properties")) {
      jar.load(in);
    }
    try (InputStream in =
        Visitor.class.getResourceAsStream(
            "/META-INF/resources/webjars/axe-core/" + jar.get("version") + "/axe.min.js")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private void look(int width, String scheme) throws Exception {
    browser.call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", 860, "deviceScaleFactor", 1, "mobile", false));
    browser.call(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  /** What the browser has logged since this was last asked; it logs each refused request, too. */
  public List<String> takeErrors() {
    List<String> taken = List.copyOf(errors);
    errors.clear();
    return taken;
  }

  /**
   * Turns to another tab until the page has no request under way, does something, and comes back.
   */
  void whileAway(Callable<?> meanwhile) throws Exception {
    assertThat(requestsUnderWay).isNotEmpty();
    String other =
        browser.call("Target.createTarget", Map.of("url", "about:blank")).path("targetId").asText();
    try {
      Await.until(requestsUnderWay::isEmpty, "a hidden page ends its requests");
      meanwhile.call();
      assertThat(requestsUnderWay).isEmpty();
    } finally {
      browser.call("Target.closeTarget", Map.of("targetId", other));
      browser.call("Page.bringToFront", Map.of());
    }
  }

  /** The lines of a file, once it is downloaded. */
  List<String> downloaded(String name) throws Exception {
    Path file = downloads.resolve(name);
    until(() -> Files.exists(file) && Files.size(file) > 0, name + " is downloaded");
    return Files.readAllLines(file);
  }

  JsonNode evaluate(String script) throws Exception {
    JsonNode result =
        browser.call(
            "Runtime.evaluate",
            Map.of("expression", script, "awaitPromise", true, "returnByValue", true));
    assertThat(result.path("exceptionDetails")).isEmpty();
    return result.at("/result/value");
  }

  @Override
  public void close() throws InterruptedException {
    browser.close();
  }
}
