package dev.vertxmesh.service.serving;

import java.util.ArrayList;
import java.util.List;

/** An intrusive linked list of the calls without an outcome, oldest first. Thread-safe. */
final class OpenCalls {

  private final Call head = new Call(null, this, null, "", null, 0);

  OpenCalls() {
    head.previous = head;
    head.next = head;
  }

  /** Appends a call, and returns the oldest one. */
  synchronized Call add(Call call) {
    call.previous = head.previous;
    call.next = head;
    head.previous.next = call;
    head.previous = call;
    return head.next;
  }

  /** Removes a call, and returns whether it was open. */
  synchronized boolean remove(Call call) {
    if (call.next == null) {
      return false;
    }
    call.previous.next = call.next;
    call.next.previous = call.previous;
    call.previous = null;
    call.next = null;
    return true;
  }

  synchronized boolean contains(Call call) {
    return call.next != null;
  }

  /** Returns the calls that have waited for {@code micros}, each only once per threshold. */
  synchronized List<Call> waiting(long micros, long now) {
    long limit = now - 1_000 * micros;
    List<Call> late = new ArrayList<>();
    for (Call call = head.next; call != head && call.start - limit <= 0; call = call.next) {
      if (call.waited < micros) {
        call.waited = micros;
        late.add(call);
      }
    }
    return late;
  }

  /** Returns the oldest open call, or null. */
  synchronized Call oldest() {
    return head.next == head ? null : head.next;
  }
}
