package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console of a node that was started with {@code --secure}. */
@Timeout(240)
@Tag("extended")
class SecuredConsoleIT {

  private static void logIn(Visitor visitor, String user, String password) throws Exception {
    visitor.sees("Log in to Milena");
    visitor.type("User", user);
    visitor.type("Password", password);
    visitor.enter();
  }

  @Test
  void administratorCreatesUserWhoSeesOnlyWhatAclsAllow(@TempDir Path directory) throws Exception {
    Map<String, String> secured =
        Map.of(
            "milena.secure",
            "true",
            "listeners",
            "SASL_SSL://127.0.0.1:0",
            "milena.http",
            "127.0.0.1:0");
    try (TestNode node = TestNode.start(directory.resolve("data"), secured);
        Visitor visitor = new Visitor(directory, node.http())) {
      node.setPassword("admin", "right");
      visitor.open("/topics");
      logIn(visitor, "admin", "wrong");
      visitor.sees("Invalid user name or password");
      assertThat(visitor.takeErrors()).allMatch(each -> each.contains("401"));
      visitor.inspect("login");
      logIn(visitor, "admin", "right");
      visitor.sees("admin at node 1");
      for (String topic : List.of("salaries", "orders")) {
        visitor.open("/topics");
        visitor.press("New topic");
        visitor.type("Name", topic);
        visitor.enter();
        visitor.sees("in 1 partition");
      }
      visitor.press("Records");
      visitor.openDialog("Produce");
      visitor.type("Key", "first");
      visitor.enter();
      visitor.sees("1 record shown");

      visitor.open(
          "/access?user=ana&operation=READ&resource=TOPIC&name=orders",
          "Denied:",
          "bin/milena acls add --user ana");
      visitor.press("New user");
      visitor.type("Name", "a:b");
      visitor.type("Password", "sécret");
      visitor.enter();
      visitor.sees("cannot log in over HTTP");
      visitor.type("Name", "ana ");
      visitor.enter();
      visitor.sees("ana SCRAM");
      visitor.press("New ACL");
      visitor.type("User", " ana");
      visitor.type("Name", "orders ");
      visitor.enter();
      visitor.sees("User:ana Allow Read Topic orders anywhere", "Allowed:");
      visitor.inspect("access");

      visitor.open("/");
      visitor.press("Log out");
      logIn(visitor, "ana", "sécret");
      visitor.sees("ana at node 1", "1 topic", "orders");
      assertThat(visitor.text()).doesNotContain("salaries", "Users and ACLs");
      assertThat(visitor.evaluate("document.cookie").asText()).isEmpty();
      visitor.open("/topics/orders/records");
      visitor.press("Download JSON");
      assertThat(visitor.downloaded("orders.ndjson")).singleElement().asString().contains("first");
      visitor.open("/topics/salaries/records", "is not authorized");
    }
  }
}
