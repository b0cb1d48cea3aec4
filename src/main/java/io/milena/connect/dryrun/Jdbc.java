package io.milena.connect.dryrun;

import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceLoader;

/** Connections by the drivers that lie with a connector. */
final class Jdbc {

  private Jdbc() {}

  /**
   * Logs in; empty if no driver takes the URL.
   *
   * @param prefix of the settings with the user and the password
   */
  static Optional<Connection> connect(Trial trial, String url, String prefix) throws SQLException {
    Properties login = new Properties();
    Map.of("user", "user", "username", "user", "password", "password")
        .forEach((setting, property) -> {
          if (trial.settings.containsKey(prefix + setting)) {
            login.setProperty(property, trial.setting(prefix + setting));
          }
        });
    for (Driver driver : ServiceLoader.load(Driver.class, trial.loader())) {
      if (driver.acceptsURL(url)) {
        return Optional.of(driver.connect(url, login));
      }
    }
    return Optional.empty();
  }
}
