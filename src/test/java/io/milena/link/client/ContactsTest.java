package io.milena.link.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

class ContactsTest {
  private final Contacts contacts = new Contacts();

  ContactsTest() {
    List.of(-2, 1, 2, 3).forEach(id -> contacts.add(new Node(id, "old", 9092)));
  }

  @Test
  void liveBrokersTakeTurnsEvenIfNoneFails() {
    List<Integer> asked = new ArrayList<>();
    for (int request = 0; request < 10; request++) {
      asked.add(contacts.current().id());
      contacts.onResponse(List.of(1, 3), request * Contacts.TURN_MS / 2);
    }

    assertThat(asked).containsExactly(-2, -2, -2, 1, 1, 1, 3, 3, 3, 1);
  }

  @Test
  void failuresTryTheLatestAddressOfEachBroker() {
    contacts.add(new Node(1, "new", 9092));
    contacts.add(new Node(2, "old", 9092));
    List<String> asked = new ArrayList<>();
    while (asked.size() < contacts.size()) {
      asked.add(contacts.current().id() + " " + contacts.current().host());
      contacts.skip();
    }

    assertThat(asked).containsExactly("-2 old", "2 old", "3 old", "1 new");
  }
}
