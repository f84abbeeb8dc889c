package dev.vertxmesh.simulation;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** What has happened in a run: commands, faults and instances, and on request every message. */
final class History {

  private final Timeline timeline;
  private final boolean traced;
  private final List<Entry> entries = new ArrayList<>();

  /** {@code detail} is set for the many entries that a short history only has at its end. */
  private record Entry(long time, boolean detail, Supplier<String> text) {
    @Override
    public String toString() {
      return String.format(
          Locale.ROOT, "%8.3f %s%s", time / 1000.0, detail ? "    " : "", text.get());
    }
  }

  /** If {@code traced}, prints each entry and each message at once. */
  History(Timeline timeline, boolean traced) {
    this.timeline = timeline;
    this.traced = traced;
  }

  boolean isTraced() {
    return traced;
  }

  /** Records a command, its outcome, or a fault. */
  void step(String text) {
    add(new Entry(timeline.now(), false, () -> text));
  }

  /** Records a consequence. {@code text} must not depend on when it is read. */
  void detail(Supplier<String> text) {
    add(new Entry(timeline.now(), true, text));
  }

  void trace(String text) {
    System.out.println(new Entry(timeline.now(), true, () -> "    " + text));
  }

  private void add(Entry entry) {
    entries.add(entry);
    if (traced) {
      System.out.println(entry);
    }
  }

  List<String> lines() {
    return entries.stream().map(Entry::toString).toList();
  }

  /** All steps, and the last {@code details} consequences. */
  String summary(int details) {
    Deque<String> lines = new ArrayDeque<>();
    int left = details;
    for (int index = entries.size() - 1; index >= 0; index--) {
      Entry entry = entries.get(index);
      if (!entry.detail() || left-- > 0) {
        lines.addFirst(entry.toString());
      }
    }
    return String.join("\n", lines);
  }
}
