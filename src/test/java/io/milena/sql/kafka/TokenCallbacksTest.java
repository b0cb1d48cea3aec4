package io.milena.sql.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import org.junit.jupiter.api.Test;

class TokenCallbacksTest {

  @Test
  void secretBelongsToTheIdEvenIfTheTokenIsReplacedInBetween() throws Exception {
    var tokens =
        Stream.iterate(1, i -> i + 1).map(i -> new Credentials.Token("id" + i, "secret" + i));
    var callbacks = new TokenCallbacks(tokens.iterator()::next);
    var name = new NameCallback("name");
    var password = new PasswordCallback("password", false);

    for (int exchange = 1; exchange <= 2; exchange++) {
      callbacks.handle(name);
      callbacks.handle(password);
      assertThat(name.getName()).isEqualTo("id" + exchange);
      assertThat(new String(password.getPassword())).isEqualTo("secret" + exchange);
    }
  }
}
