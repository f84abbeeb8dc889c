package ledger.wallets;

import dev.vertxmesh.MeshContext;
import dev.vertxmesh.store.EntityState;
import io.vertx.core.Future;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A wallet that lists each of its transfers, and would list a repeated one twice.
 *
 * @param <T> the state of one version of the application
 */
final class Purse<T extends Purse.Balance> extends VerticleBase implements Wallet {

  /** The state of version 1. */
  public static class Balance {
    public long cents = OPENING_CENTS;
    public String memo = PRIVATE;
    public List<String> paid = new ArrayList<>();
    public List<String> received = new ArrayList<>();
    public int rings;
    public int posted;
    public int read;
  }

  /** The state of version 2, which counts its own payments. */
  public static final class CountingBalance extends Balance {
    public int payments;
  }

  private static final Path FAULT = Path.of(System.getProperty("ledger.directory"), BROKEN);
  private static final long READING_MILLIS = 20;

  private final EntityState<T> state;
  private final Supplier<T> opening;

  Purse(EntityState<T> state, Supplier<T> opening) {
    this.state = state;
    this.opening = opening;
  }

  @Override
  public Future<?> start() {
    return MeshContext.of(context).serve(Wallet.class, this);
  }

  private Future<Void> change(Consumer<T> step) {
    T balance = state.get().orElseGet(opening);
    if (context.threadingModel() == ThreadingModel.VIRTUAL_THREAD) {
      vertx.timer(1).await();
    }
    step.accept(balance);
    state.set(balance);
    return Future.succeededFuture();
  }

  @Override
  public Future<Void> open() {
    return change(balance -> {});
  }

  @Override
  public Future<Integer> pay(String transfer, String payee, long cents) {
    change(
        balance -> {
          balance.cents -= cents;
          balance.paid.add(transfer);
          if (balance instanceof CountingBalance counting) {
            counting.payments++;
          }
        });
    return state.send(NAME, Wallet.class, payee).deposit(transfer, cents).map(Branch.VERSION);
  }

  @Override
  public Future<Void> deposit(String transfer, long cents) {
    Future<Void> booked =
        change(
            balance -> {
              balance.cents += cents;
              balance.received.add(transfer);
            });
    if (!List.of(FAILS, HANGS).contains(state.id()) || !Files.exists(FAULT)) {
      return booked;
    }
    return state.id().equals(FAILS)
        ? Future.failedFuture(new IllegalStateException("this wallet is frozen"))
        : Future.future(never -> {});
  }

  @Override
  public Future<Long> cents() {
    return Future.succeededFuture(state.get().map(balance -> balance.cents).orElse(0L));
  }

  @Override
  public Future<Void> setMemo(String text) {
    return change(balance -> balance.memo = text);
  }

  @Override
  public Future<Void> setAlarm(long epochMillis) {
    return state.remind("alarm", Instant.ofEpochMilli(epochMillis), Wallet.class).ring();
  }

  @Override
  public Future<Void> ring() {
    return change(balance -> balance.rings++);
  }

  @Override
  public Future<Void> post(String receiver, String letter) {
    return change(balance -> balance.posted++)
        .compose(counted -> state.send(NAME, Wallet.class, receiver).read(letter));
  }

  @Override
  public Future<Void> read(String letter) {
    return vertx.timer(READING_MILLIS).compose(done -> change(balance -> balance.read++));
  }
}
