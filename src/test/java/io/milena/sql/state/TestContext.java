package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The state and the output of one key. */
final class TestContext implements Processor.Context {
  final Map<Object, Object> state = new LinkedHashMap<>();

  /** The rows that were emitted and not retracted. */
  final List<List<?>> rows = new ArrayList<>();

  int expiredRows;

  private final List<Object> key;
  private final NavigableSet<Long> timers = new TreeSet<>();
  private long horizon;
  private long expiredTime;

  TestContext(Object... key) {
    this.key = Arrays.asList(key);
  }

  void advance(Processor processor, long time) {
    horizon = time;
    while (timers.floor(time) != null) {
      expiredTime = timers.pollFirst();
      processor.expire(this);
    }
  }

  @Override
  public List<Object> key() {
    return key;
  }

  @Override
  public void onExpired() {
    expiredRows++;
  }

  @Override
  public long horizon() {
    return horizon;
  }

  @Override
  public Object get(Object name) {
    return state.get(name);
  }

  @Override
  public Map<Object, Object> entries() {
    return new LinkedHashMap<>(state);
  }

  @Override
  public void put(Object name, Object value) {
    state.put(name, value);
  }

  @Override
  public void remove(Object name) {
    state.remove(name);
  }

  @Override
  public void clear() {
    state.clear();
  }

  @Override
  public void expireAt(long time) {
    timers.add(time);
  }

  @Override
  public long expiredTime() {
    return expiredTime;
  }

  @Override
  public void emit(List<Object> values) {
    rows.add(values);
  }

  @Override
  public void retract(List<Object> values) {
    assertThat(rows.remove(values)).as("%s was emitted", values).isTrue();
  }

  @Override
  public void onError(Throwable error) {
    throw new AssertionError(error);
  }
}
