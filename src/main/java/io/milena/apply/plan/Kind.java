package io.milena.apply.plan;

import java.util.Locale;

/** The kinds of resources, in the order in which they are created. */
public enum Kind {
  TOPIC,
  SCHEMA,
  USER,
  ACL,
  QUOTA,
  GROUP,
  PIPELINE,
  SQL;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
