package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.Responses;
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

/** A simulated console user who uses only the keyboard and finds elements by their labels. */
public final class Visitor implements AutoCloseable {

  /** The directory for screenshots. Those in the docs are copied from here. */
  private static final Path SCREENSHOTS = Path.of("target/console");

  private static final int TABS_MAX = 300;
  private static final String LABEL =
      "(it => (it.ariaLabel ?? (it.labels?.[0]?.querySelector('span') ?? it.labels?.[0] ??"
          + " it).innerText).trim())";

  private final Chromium browser;
  private final String console;
  private final Path downloads;
  private final List<String> errors = new CopyOnWriteArrayList<>();
  private final Set<String> requestsInFlight = ConcurrentHashMap.newKeySet();

  /**
   * @param node the node's base URL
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
    look(1366, "light");
  }

  private void on(String event, JsonNode response) {
    switch (event) {
      case "Runtime.exceptionThrown", "Runtime.consoleAPICalled" -> errors.add(response.toString());
      case "Log.entryAdded" -> {
        if (response.at("/entry/level").asText().equals("error")) {
          errors.add(
              response.at("/entry/text").asText() + " " + response.at("/entry/url").asText());
        }
      }
      case "Network.requestWillBeSent" -> requestsInFlight.add(response.path("requestId").asText());
      case "Network.loadingFinished", "Network.loadingFailed" ->
          requestsInFlight.remove(response.path("requestId").asText());
      default -> {}
    }
  }

  /** Follows a link, such as /topics/orders, and waits for the page to have each of the texts. */
  public void open(String address, String... texts) throws Exception {
    browser.call("Page.navigate", Map.of("url", console + address));
    evaluate("new Promise(done => requestAnimationFrame(() => setTimeout(done)))");
    sees(texts);
  }

  /** Navigates to another site. The browser keeps the page frozen in its back/forward cache. */
  public void leave() throws Exception {
    browser.call("Page.navigate", Map.of("url", "about:blank"));
    // The browser does not report that the requests of a frozen page have ended.
    evaluate("0");
    requestsInFlight.clear();
  }

  /** Waits until the page contains each text. Runs of white space are collapsed to one space. */
  public void sees(String... texts) throws Exception {
    until(() -> Stream.of(texts).allMatch(text()::contains), "it shows " + List.of(texts));
  }

  /** Waits until the page no longer contains the text. */
  public void seesNo(String text) throws Exception {
    until(() -> !text().contains(text), "it does not show " + text);
  }

  public String text() throws Exception {
    return evaluate(
            "new Promise(done => requestAnimationFrame(() => done(document.body?.innerText)))")
        .asText()
        .replaceAll("\\s+", " ");
  }

  private void until(Callable<Boolean> condition, String description) throws Exception {
    try {
      Await.until(condition, description);
    } catch (AssertionError late) {
      throw new AssertionError(
          late.getMessage() + "\nthe page: " + text() + "\nits log: " + errors, late);
    }
  }

  /**
   * Focuses the next button or link with this label, or record whose row contains it, and presses
   * Enter.
   */
  public void press(String label) throws Exception {
    tabTo(label);
    enter();
  }

  /**
   * Presses a button and waits for its dialog. A dialog may load data before it opens, and until
   * then a label could match a field of the page behind it.
   */
  public void openDialog(String label) throws Exception {
    press(label);
    until(() -> evaluate("!!document.querySelector('dialog:modal')").asBoolean(), "a dialog opens");
  }

  /** Replaces the content of a field by typing. */
  public void type(String label, String text) throws Exception {
    tabTo(label);
    browser.call(
        "Input.dispatchKeyEvent",
        Map.of("type", "keyDown", "commands", List.of("selectAll", "delete")));
    browser.call("Input.insertText", Map.of("text", text));
  }

  /** Selects a list entry by its first letter, or toggles a checkbox with a space. */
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
            .formatted(LABEL, Responses.JSON.writeValueAsString(label));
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
   * Asserts that the page has no axe-core findings, does not overflow horizontally and has logged
   * no errors, both in the light theme at desktop width and in the dark theme at phone width. Saves
   * a screenshot of each.
   */
  public void inspect(String screenshot) throws Exception {
    if (!evaluate("'axe' in window").asBoolean()) {
      evaluate(axe());
    }
    inspect(screenshot + "-phone", 390, "dark");
    inspect(screenshot, 1366, "light");
    assertThat(takeErrors()).isEmpty();
  }

  private void inspect(String screenshot, int width, String scheme) throws Exception {
    look(width, scheme);
    JsonNode findings =
        evaluate(
            """
            axe.run({resultTypes: ['violations'], preload: false}).then(result => result.violations.flatMap(
                rule => rule.nodes.map(node => `${node.html}: ${node.failureSummary}`)))\
            """);
    assertThat(findings.toString()).as(screenshot).isEqualTo("[]");
    assertThat(evaluate("document.documentElement.scrollWidth").asInt())
        .as("width of " + screenshot)
        .isEqualTo(width);
    evaluate("scrollTo(0, 0); document.getElementById('toast').replaceChildren()");
    String png =
        browser
            .call("Page.captureScreenshot", Map.of("optimizeForSpeed", true))
            .path("data")
            .asText();
    Files.write(
        Files.createDirectories(SCREENSHOTS).resolve(screenshot + ".png"),
        Base64.getDecoder().decode(png));
  }

  /** Asserts that no table hides columns behind a scroll bar, on a phone or on a laptop. */
  void seesWholeTables() throws Exception {
    for (int width : List.of(390, 1366)) {
      look(width, "light");
      assertThat(
              evaluate(
                  "[...document.querySelectorAll('.scrollable')].filter(it => it.scrollWidth >"
                      + " it.clientWidth).map(it => it.ariaLabel)"))
          .as("tables that scroll at %d pixels", width)
          .isEmpty();
    }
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

  /**
   * Returns the errors that the browser has logged since the last call, including rejected
   * requests.
   */
  public List<String> takeErrors() {
    List<String> taken = List.copyOf(errors);
    errors.clear();
    return taken;
  }

  /**
   * Switches to another tab, waits until the page has no request in flight, runs the action and
   * switches back.
   */
  void whileAway(Callable<?> meanwhile) throws Exception {
    assertThat(requestsInFlight).isNotEmpty();
    String other =
        browser.call("Target.createTarget", Map.of("url", "about:blank")).path("targetId").asText();
    try {
      Await.until(requestsInFlight::isEmpty, "a hidden page ends its requests");
      meanwhile.call();
      assertThat(requestsInFlight).isEmpty();
    } finally {
      browser.call("Target.closeTarget", Map.of("targetId", other));
      browser.call("Page.bringToFront", Map.of());
    }
  }

  /** Waits for a download and returns its lines. */
  List<String> downloaded(String name) throws Exception {
    Path file = downloads.resolve(name);
    until(() -> Files.exists(file) && Files.size(file) > 0, name + " is downloaded");
    return Files.readAllLines(file);
  }

  /** Runs JavaScript in the page, and returns its result. */
  public JsonNode evaluate(String script) throws Exception {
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
