package io.milena.sql.flink;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.apache.flink.api.common.typeutils.base.IntSerializer;
import org.apache.flink.api.common.typeutils.base.MapSerializer;
import org.apache.flink.runtime.state.KeyedStateBackend;
import org.apache.flink.runtime.state.internal.InternalMapState;
import org.apache.flink.runtime.state.internal.InternalValueState;
import org.junit.jupiter.api.Test;

/** Compares cached states with plain maps. A value is the entry 0 of such a map. */
class StateCacheTest {
  private static final long BYTES_MAX = 1000;

  /** The maps of one state in a backend, by key and namespace. */
  private final class Stored {
    private final Map<List<?>, Map<Integer, Integer>> maps = new HashMap<>();
    private Object namespace = 0L;
    private int accesses;

    Map<Integer, Integer> current() {
      return maps.computeIfAbsent(List.of(key, namespace), _ -> new TreeMap<>());
    }

    Map<List<?>, Map<Integer, Integer>> content() {
      maps.values().removeIf(Map::isEmpty);
      return maps;
    }

    Object call(String method, Object[] arguments) {
      accesses += method.contains("Namespace") ? 0 : 1;
      return switch (method) {
        case "setCurrentNamespace" -> namespace = arguments[0];
        case "getValueSerializer" ->
            new MapSerializer<>(IntSerializer.INSTANCE, IntSerializer.INSTANCE);
        case "value" -> current().get(0);
        case "update" -> current().compute(0, (_, _) -> (Integer) arguments[0]);
        case "get" -> current().get((Integer) arguments[0]);
        case "contains" -> current().containsKey((Integer) arguments[0]);
        case "put" -> current().put((Integer) arguments[0], (Integer) arguments[1]);
        case "remove" -> current().remove((Integer) arguments[0]);
        case "clear" -> maps.remove(List.of(key, namespace));
        case "isEmpty" -> current().isEmpty();
        case "iterator" -> new TreeMap<>(current()).entrySet().iterator();
        default -> throw new AssertionError(method);
      };
    }
  }

  private Object key = 0;
  private long allocatedBytes;
  private final KeyedStateBackend<Integer> backend =
      fake(
          KeyedStateBackend.class,
          (method, arguments) ->
              switch (method) {
                case "setCurrentKey" -> key = arguments[0];
                case "getCurrentKey" -> key;
                case "getKeySerializer" -> IntSerializer.INSTANCE;
                default -> throw new AssertionError(method);
              });
  private final StateCache<Integer> cache =
      new StateCache<>(backend, () -> allocatedBytes, () -> BYTES_MAX);
  private final Stored storedValues = new Stored();
  private final Stored storedMaps = new Stored();
  private final CachedValue<Integer, Long, Integer> value =
      cache.add(new CachedValue<>(backend, fake(InternalValueState.class, storedValues::call)));
  private final CachedMap<Integer, Long, Integer, Integer> map =
      cache.add(new CachedMap<>(backend, fake(InternalMapState.class, storedMaps::call)));

  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // A class has no type arguments.
  private static <T> T fake(Class<?> type, BiFunction<String, Object[], Object> calls) {
    return (T)
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> calls.apply(method.getName(), arguments));
  }

  private void select(int next) {
    cache.beforeKey();
    backend.setCurrentKey(next);
  }

  @Test
  void aHotKeyReachesTheBackendOnlyWhenTheCacheMayBeFull() throws Exception {
    value.setCurrentNamespace(0L);
    for (int i = 0; i < 100; i++) {
      select(7);
      value.update(i == 0 ? 1 : value.value() + 1);
    }
    allocatedBytes = BYTES_MAX;
    select(8);
    assertThat(storedValues.accesses).isZero();

    allocatedBytes++;
    select(8);
    assertThat(storedValues.accesses).isOne();
    assertThat(storedValues.content()).isEqualTo(Map.of(List.of(7, 0L), Map.of(0, 100)));
  }

  @Test
  @Seeded
  void readsAndCheckpointsAreThoseOfAnUncachedState() throws Exception {
    Stored values = new Stored();
    Stored maps = new Stored();
    value.setCurrentNamespace(0L);
    map.setCurrentNamespace(0L);
    for (long seed : Seeds.range(10)) {
      Random random = new Random(seed);
      int names = random.nextBoolean() ? 4 : 3 * CachedMap.LISTED_MAX;
      for (int step = 0; step < 3000; step++) {
        String context = "seed " + seed + ", step " + step;
        allocatedBytes += random.nextInt(10);
        switch (random.nextInt(12)) {
          case 0 -> select(random.nextInt(3));
          case 1 -> {
            Long namespace = random.nextLong(2);
            List.of(value, map).forEach(state -> state.setCurrentNamespace(namespace));
            List.of(values, maps).forEach(model -> model.namespace = namespace);
          }
          case 2 -> {
            assertThat(value.value()).as(context).isEqualTo(values.current().get(0));
            value.update(values.current().compute(0, (_, _) -> nullable(random)));
          }
          default -> useMap(random, random.nextInt(names), maps.current(), context);
        }
        if (random.nextInt(200) == 0) {
          cache.empty();
          assertThat(storedValues.content()).as(context).isEqualTo(values.content());
          assertThat(storedMaps.content()).as(context).isEqualTo(maps.content());
        }
      }
    }
  }

  private void useMap(Random random, int name, Map<Integer, Integer> model, String context)
      throws Exception {
    switch (random.nextInt(10)) {
      case 0 -> assertThat(map.get(name)).as(context).isEqualTo(model.get(name));
      case 1 -> assertThat(map.contains(name)).as(context).isEqualTo(model.containsKey(name));
      case 2 -> assertThat(map.isEmpty()).as(context).isEqualTo(model.isEmpty());
      case 3 -> assertThat(map.keys()).as(context).containsExactlyElementsOf(model.keySet());
      case 4 -> iterate(name, model, context);
      case 5 -> {
        if (random.nextInt(20) == 0) {
          map.clear();
          model.clear();
        } else {
          map.remove(name);
          model.remove(name);
        }
      }
      default -> {
        Integer next = nullable(random);
        map.put(name, next);
        model.put(name, next);
      }
    }
  }

  /** Removes one name, and changes the value of the next. */
  private void iterate(int removed, Map<Integer, Integer> model, String context) {
    List<Integer> expected = new ArrayList<>(model.values());
    List<Integer> actual = new ArrayList<>();
    for (Iterator<Map.Entry<Integer, Integer>> each = map.iterator(); each.hasNext(); ) {
      Map.Entry<Integer, Integer> entry = each.next();
      actual.add(entry.getValue());
      if (entry.getKey() == removed) {
        each.remove();
        model.remove(removed);
      } else if (entry.getKey() == removed + 1) {
        entry.setValue(-1);
        model.put(removed + 1, -1);
      }
    }
    assertThat(actual).as(context).isEqualTo(expected);
  }

  private static Integer nullable(Random random) {
    return random.nextInt(4) == 0 ? null : random.nextInt(100);
  }
}
