package io.milena.metadata.image.tier;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An immutable set of offsets.
 *
 * @param spans in ascending order; none is empty or touches another
 */
public record OffsetSet(List<Span> spans) {
  public static final OffsetSet EMPTY = new OffsetSet(List.of());

  /** The offsets from {@code start} up to, but excluding, {@code end}. */
  public record Span(long start, long end) {}

  public OffsetSet {
    List<Span> merged = new ArrayList<>();
    for (Span span :
        spans.stream()
            .filter(each -> each.start() < each.end())
            .sorted(Comparator.comparingLong(Span::start))
            .toList()) {
      Span first =
          !merged.isEmpty() && merged.getLast().end() >= span.start() ? merged.removeLast() : span;
      merged.add(new Span(first.start(), Math.max(first.end(), span.end())));
    }
    spans = List.copyOf(merged);
  }

  /** Returns the offsets from {@code start} up to, but excluding, {@code end}. */
  public static OffsetSet of(long start, long end) {
    return new OffsetSet(List.of(new Span(start, end)));
  }

  public boolean hasAny() {
    return !spans.isEmpty();
  }

  public OffsetSet plus(OffsetSet other) {
    return other.hasAny()
        ? new OffsetSet(Stream.concat(spans.stream(), other.spans.stream()).toList())
        : this;
  }

  /** Returns the offsets that are at least {@code start} and less than {@code end}. */
  public OffsetSet within(long start, long end) {
    return hasAny()
        ? new OffsetSet(
            spans.stream()
                .map(each -> new Span(Math.max(start, each.start()), Math.min(end, each.end())))
                .toList())
        : EMPTY;
  }

  /** Returns a superset with at most a number of spans, in which the first ones are joined. */
  OffsetSet limitedTo(int count) {
    return spans.size() <= count
        ? this
        : plus(of(spans.getFirst().start(), spans.get(spans.size() - count).end()));
  }

  @Override
  public String toString() {
    return spans.stream()
        .map(each -> each.start() + " to " + (each.end() - 1))
        .collect(Collectors.joining(", "));
  }
}
