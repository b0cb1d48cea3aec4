package io.milena.sql.http;

import java.util.List;
import java.util.Map;

/**
 * The offsets below which no restart of a persistent query reads again. Its server stores them in
 * the service's topic, where the built-in retention of the nodes finds them.
 *
 * @param offsets the offset of each partition, by topic. A topic that the query only looks up is
 *     missing
 */
public record QueryPositions(Map<String, List<Long>> offsets) {

  /** The prefix of the key, which is followed by the query's UUID. */
  public static final String KEY = "position/";
}
