package dev.vertxmesh.application.client.messaging;

import dev.vertxmesh.model.FailureKind;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.Outcome;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Divides the memory for pending calls among the names. A name may hold three times as much as it
 * leaves free, so flooded names tend to equal shares, and room remains for the others. A key must
 * also leave as much free as it holds, for the other keys of its name. Thread-safe.
 */
final class SenderBudget {

  private static final long MAX_CALL_BYTES = 256 << 20;

  /** Beyond its share, a name may hold this fraction of what is left of a reserve. */
  private static final int RESERVE_SHARES = 32;

  private final long limit;
  private final AtomicLong total = new AtomicLong();

  SenderBudget(long limit) {
    this.limit = limit;
  }

  /** The limit of one queue of a mesh, which leaves memory for the calls to its other procs. */
  long queueLimit() {
    return limit / 2;
  }

  /** The bytes of all names. */
  long held() {
    return total.get();
  }

  Account newAccount() {
    return new Account();
  }

  static Outcome busy(long pending) {
    return Outcome.refused(
        Ranks.none(),
        FailureKind.BUSY,
        ErrorCode.UNAVAILABLE.code(),
        "the sender is busy: %s KiB of messages are pending; wait for them before sending more"
            .formatted(pending / 1024));
  }

  /** The bytes of one name. */
  final class Account {

    private final AtomicLong own = new AtomicLong();

    /** The bytes of the keys that hold any. */
    private final Map<String, Long> keys = new ConcurrentHashMap<>();

    /** Whether it holds so much that it is worth the time to count calls by their keys. */
    boolean countsKeys() {
      return own.get() > limit / 16;
    }

    /**
     * Reserves memory for a call, or returns why it is refused.
     *
     * @param key null unless the call counts for one
     */
    Optional<Outcome> reserve(String key, long size) {
      long maxCall = Math.min(queueLimit(), MAX_CALL_BYTES);
      if (size > maxCall) {
        return Optional.of(
            Outcome.failed(
                FailureKind.CODEC,
                "the call has %s KiB, which exceeds the limit of %s KiB: send the data in parts%s"
                    .formatted(
                        (size + 1023) / 1024,
                        maxCall / 1024,
                        maxCall < MAX_CALL_BYTES ? ", or give the sender more heap" : "")));
      }
      long held = own.addAndGet(size);
      long free = limit - total.addAndGet(size);
      long ofKey = key == null ? 0 : keys.merge(key, size, Long::sum) - size;
      if (held <= 3 * (free - ofKey) || held <= (free + limit / 4) / RESERVE_SHARES) {
        return Optional.empty();
      }
      release(key, size);
      return Optional.of(busy(total.get()));
    }

    void add(long change) {
      own.addAndGet(change);
      total.addAndGet(change);
    }

    void release(String key, long size) {
      add(-size);
      if (key != null) {
        keys.computeIfPresent(key, (same, held) -> held == size ? null : held - size);
      }
    }
  }
}
