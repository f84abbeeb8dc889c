package dev.vertxmesh.proc.delivery;

import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The asks that one instance has not answered, linked through their envelopes, oldest first. */
final class OpenAsks {

  private Envelope first;
  private Envelope last;
  private Envelope checked;
  private int size;

  int size() {
    return size;
  }

  /** Whether the oldest ask is the same as at the previous call. */
  boolean keepsItsOldest() {
    boolean same = first != null && first == checked;
    checked = first;
    return same;
  }

  /** Whether an ask is begun that had arrived by that {@link System#nanoTime}. */
  boolean hasOneFrom(long nanos) {
    return stream().anyMatch(ask -> !ask.isQueued() && arrivalOf(ask) - nanos <= 0);
  }

  private static long arrivalOf(Envelope ask) {
    return ask.deadlineNanos() - TimeUnit.MILLISECONDS.toNanos(ask.ask().timeoutMillis());
  }

  void add(Envelope ask) {
    ask.previous = last;
    if (last == null) {
      first = ask;
    } else {
      last.next = ask;
    }
    last = ask;
    size++;
    ask.setOpen(true);
  }

  /** Returns whether {@code ask} was open. */
  boolean remove(Envelope ask) {
    if (!ask.open) {
      return false;
    }
    if (ask.previous == null) {
      first = ask.next;
    } else {
      ask.previous.next = ask.next;
    }
    if (ask.next == null) {
      last = ask.previous;
    } else {
      ask.next.previous = ask.previous;
    }
    ask.previous = null;
    ask.next = null;
    size--;
    ask.setOpen(false);
    return true;
  }

  Stream<Envelope> stream() {
    return Stream.iterate(first, ask -> ask != null, ask -> ask.next);
  }
}
