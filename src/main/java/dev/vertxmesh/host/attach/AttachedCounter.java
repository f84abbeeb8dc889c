package dev.vertxmesh.host.attach;

import dev.vertxmesh.host.attach.SharedDataMessages.Operation;
import dev.vertxmesh.host.attach.SharedDataMessages.Payload;
import io.vertx.core.Future;
import io.vertx.core.shareddata.Counter;

/** A clustered counter that a proc uses through its host. */
record AttachedCounter(SharedDataClient host, String name) implements Counter {

  @Override
  public Future<Long> get() {
    return host.call(Operation.GET_COUNT, name, Payload.EMPTY).map(Payload::number);
  }

  @Override
  public Future<Long> incrementAndGet() {
    return addAndGet(1);
  }

  @Override
  public Future<Long> getAndIncrement() {
    return getAndAdd(1);
  }

  @Override
  public Future<Long> decrementAndGet() {
    return addAndGet(-1);
  }

  @Override
  public Future<Long> addAndGet(long value) {
    return host.call(Operation.ADD_AND_GET, name, Payload.ofNumbers(value)).map(Payload::number);
  }

  @Override
  public Future<Long> getAndAdd(long value) {
    return addAndGet(value).map(sum -> sum - value);
  }

  @Override
  public Future<Boolean> compareAndSet(long expected, long value) {
    return host.call(Operation.COMPARE_AND_SET, name, Payload.ofNumbers(expected, value))
        .map(Payload::isTrue);
  }
}
