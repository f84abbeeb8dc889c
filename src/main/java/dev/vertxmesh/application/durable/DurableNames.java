package dev.vertxmesh.application.durable;

import dev.vertxmesh.application.ApplicationNode;
import dev.vertxmesh.platform.Contexts;
import dev.vertxmesh.proc.entity.DurableShards;
import dev.vertxmesh.store.EntityStore;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Shareable;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The durable names of one Vert.x instance, and their stores. Thread-safe: it changes them in
 * turns, on the event loop that also uses those stores.
 */
public final class DurableNames implements Shareable {

  /** The rows of one application in a store. */
  public record Place(EntityStore store, String application) {}

  private final Vertx vertx;
  private final Context loop;
  private final Map<Place, OpenStore> stores = new HashMap<>();
  private final Map<String, Place> places = new HashMap<>();
  private Future<?> latest = Future.succeededFuture();

  private DurableNames(Vertx vertx) {
    this.vertx = vertx;
    this.loop = Contexts.eventBus(vertx);
  }

  public static DurableNames of(Vertx vertx) {
    return instances(vertx).computeIfAbsent("", absent -> new DurableNames(vertx));
  }

  private static LocalMap<String, DurableNames> instances(Vertx vertx) {
    return vertx.sharedData().getLocalMap(DurableNames.class.getName());
  }

  /**
   * Opens the store of a name, and then offers that.
   *
   * @param failure creates the exception for a store that cannot be used
   * @param withdraw undoes the offer, if another JVM turns out to have had the name in another
   *     store
   */
  public <R> Future<R> open(
      String name,
      Place place,
      BiFunction<String, Throwable, RuntimeException> failure,
      Function<DurableShards, Future<R>> offer,
      Supplier<Future<?>> withdraw) {
    return inTurn(
        () -> {
          boolean isNew = !places.containsKey(name);
          Runnable onOtherStore =
              () -> refuse(name, failure.apply(OpenStore.otherStore(name), null), withdraw);
          return add(name, place, onOtherStore)
              .recover(
                  cause ->
                      Future.failedFuture(
                          failure.apply(
                              "the store of '%s' cannot be used: %s"
                                  .formatted(name, cause.getMessage()),
                              cause)))
              .compose(shards -> Contexts.<R>on(loop, () -> offer.apply(shards)))
              .transform(
                  offered ->
                      Contexts.on(
                          loop,
                          () -> {
                            if (offered.failed() && isNew) {
                              remove(name);
                            }
                            return Future.<R>future(done -> done.handle(offered));
                          }));
        });
  }

  private Future<DurableShards> add(String name, Place place, Runnable onOtherStore) {
    Place known = places.putIfAbsent(name, place);
    if (known != null) {
      return known.equals(place)
          ? Future.succeededFuture(stores.get(place).shardsOf(name).orElseThrow())
          : Future.failedFuture("this JVM already keeps that name in another store");
    }
    Future<OpenStore> opened =
        stores.containsKey(place)
            ? Future.succeededFuture(stores.get(place))
            : place
                .store()
                .open(vertx, place.application())
                .map(session -> new OpenStore(vertx, session, place.application()))
                .andThen(
                    done ->
                        Optional.ofNullable(done.result())
                            .ifPresent(one -> stores.put(place, one)));
    return opened.compose(store -> store.add(name, onOtherStore));
  }

  private void refuse(String name, RuntimeException cause, Supplier<Future<?>> withdraw) {
    inTurn(withdraw).onSuccess(gone -> ApplicationNode.of(vertx).onRefused(name, cause));
  }

  /** Stops delivering the stored calls of a name that this JVM has withdrawn, if it was durable. */
  public static void forget(Vertx vertx, String name) {
    DurableNames names = instances(vertx).get("");
    if (names != null) {
      names.inTurn(
          () -> {
            names.remove(name);
            return Future.succeededFuture();
          });
    }
  }

  private void remove(String name) {
    Place place = places.remove(name);
    OpenStore store = stores.get(place);
    if (store != null) {
      store.remove(name);
      if (store.isEmpty()) {
        stores.remove(place);
      }
    }
  }

  private synchronized <R> Future<R> inTurn(Supplier<? extends Future<? extends R>> step) {
    Future<R> result = latest.transform(done -> Contexts.<R>on(loop, step));
    // The future of the chain itself would retain what the step has returned.
    latest = Future.future(next -> result.onComplete(done -> next.complete()));
    return result;
  }
}
