package dev.vertxmesh.platform;

import io.vertx.core.Future;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.HandlerHolder;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.impl.utils.ConcurrentCyclicSequence;
import io.vertx.core.spi.cluster.ClusterManager;
import io.vertx.core.spi.cluster.RegistrationInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Edits the consumers among which this node distributes the messages of an address. A hidden
 * consumer is registered, but receives only what its owner sends. Each edit is atomic.
 */
public final class Routes {

  /** Decides which new consumers of an address are hidden from the start. */
  public interface Claim {
    /**
     * Called with locks of Vert.x held.
     *
     * @return for a consumer to hide, a test of whether its owner runs on the current thread
     */
    Optional<BooleanSupplier> hides(MessageConsumer<?> added, boolean localOnly);
  }

  /**
   * The instances of one rank. Thousands of ranks may share an address, so a claim is asked only
   * about the consumers in its own scope.
   *
   * @param finder returns the identity of the scope of any consumer, or null
   */
  public record Scope(Object identity, Function<MessageConsumer<?>, Object> finder) {}

  private record Hidden(HandlerHolder<?> holder, BooleanSupplier ownerSends) {}

  private record Claimant(Object consumer, Scope scope, Claim claim) {}

  /** Sends the messages of a diverted consumer to another one. */
  private static final class StandIn<T> extends HandlerHolder<T> {

    private final HandlerHolder<?> diverted;

    StandIn(HandlerRegistration<T> receiver, HandlerHolder<?> diverted) {
      super(receiver, diverted.isLocalOnly(), diverted.getContext());
      this.diverted = diverted;
    }
  }

  private Routes() {}

  /** Replaces a consumer, and applies {@code claim} to its address until it is removed. */
  static void divert(
      MessageConsumer<?> consumer, MessageConsumer<?> standIn, Scope scope, Claim claim) {
    edit(
        consumer,
        table -> {
          table.reveal(consumer);
          table.visible.replaceAll(
              holder ->
                  consumerOf(holder) == consumer
                      ? new StandIn<>((HandlerRegistration<?>) standIn, holder)
                      : holder);
          table.claimants.add(new Claimant(consumer, scope, claim));
        });
  }

  /** Applies {@code claim} to the address of a consumer, until that is removed. */
  public static void claim(MessageConsumer<?> consumer, Scope scope, Claim claim) {
    edit(consumer, table -> table.claimants.add(new Claimant(consumer, scope, claim)));
  }

  /** Hides a consumer for as long as its address has a visible one. */
  public static void hide(MessageConsumer<?> consumer, BooleanSupplier ownerSends) {
    edit(consumer, table -> table.hide(consumer, ownerSends));
  }

  public static void reveal(MessageConsumer<?> consumer) {
    edit(consumer, table -> table.reveal(consumer));
  }

  /** Reveals {@code successor} in place of {@code predecessor}. */
  public static void replace(MessageConsumer<?> predecessor, MessageConsumer<?> successor) {
    edit(
        predecessor,
        table -> {
          table.remove(predecessor);
          table.reveal(successor);
        });
  }

  /**
   * Reveals the consumers that pass {@code arriving} at the address of {@code any}, and removes
   * those that pass {@code leaving}. So each published message reaches only one of the two groups.
   *
   * @return for each removed consumer, the revealed one that has registered in the same position
   */
  public static Map<MessageConsumer<?>, MessageConsumer<?>> exchange(
      MessageConsumer<?> any,
      Predicate<MessageConsumer<?>> leaving,
      Predicate<MessageConsumer<?>> arriving) {
    Map<MessageConsumer<?>, MessageConsumer<?>> heirs = new HashMap<>();
    edit(
        any,
        table -> {
          List<MessageConsumer<?>> added =
              consumersIn(table.hidden.stream().map(Hidden::holder)).filter(arriving).toList();
          List<MessageConsumer<?>> removed =
              consumersIn(table.visible.stream()).filter(leaving).toList();
          for (int index = 0; index < Math.min(added.size(), removed.size()); index++) {
            heirs.put(removed.get(index), added.get(index));
          }
          heirs.keySet().forEach(table::remove);
          added.forEach(table::reveal);
        });
    return heirs;
  }

  /** The next of the visible consumers that pass {@code test} and may take this message. */
  public static Optional<MessageConsumer<?>> alternative(
      MessageConsumer<?> consumer, Message<?> message, Predicate<MessageConsumer<?>> test) {
    ConcurrentCyclicSequence<HandlerHolder<?>> holders = handlers(consumer).get(consumer.address());
    if (holders == null) {
      return Optional.empty();
    }
    List<HandlerHolder<?>> inTurn = new ArrayList<>();
    holders.iterator(false).forEachRemaining(inTurn::add);
    boolean remote = Registrations.isFromAnotherNode(message);
    return consumersIn(inTurn.stream().filter(holder -> !(remote && holder.isLocalOnly())))
        .filter(test)
        .findFirst();
  }

  /** Whether a registered consumer takes no messages from other nodes. */
  public static boolean isLocalOnly(MessageConsumer<?> consumer) {
    return holderOf(consumer).filter(HandlerHolder::isLocalOnly).isPresent();
  }

  /**
   * Stops new messages from being routed to consumers, which still handle those in flight. Vert.x
   * has no API for that: {@code unregister()} discards them. A consumer stays reachable within this
   * JVM unless another one here can take its messages.
   *
   * @return completed when the cluster has removed the registrations; senders learn of it later
   */
  public static Future<?> withdraw(List<? extends MessageConsumer<?>> consumers) {
    Set<Object> leaving = new HashSet<>(consumers);
    List<Future<?>> removals = new ArrayList<>();
    for (MessageConsumer<?> consumer : consumers) {
      HandlerHolder<?> own = holderOf(consumer).orElse(null);
      if (own != null && !(own instanceof StandIn)) {
        removals.add(withdrawFromCluster(consumer));
        Predicate<HandlerHolder<?>> substitute =
            other ->
                !(other instanceof StandIn || leaving.contains(other.getHandler()))
                    && (own.isLocalOnly() || !other.isLocalOnly());
        edit(
            consumer,
            table -> {
              if (table.visible.stream().anyMatch(substitute)) {
                table.remove(consumer);
              }
            });
      }
    }
    return Future.join(removals);
  }

  /** Stops other nodes from sending to a consumer, which stays reachable within this JVM. */
  public static Future<?> withdrawFromCluster(MessageConsumer<?> consumer) {
    ClusterManager cluster = ClusterManagers.of(Registrations.contextOf(consumer).owner());
    HandlerHolder<?> holder = holderOf(consumer).map(Routes::original).orElse(null);
    if (cluster == null || holder == null || holder.isLocalOnly()) {
      return Future.succeededFuture();
    }
    RegistrationInfo info = new RegistrationInfo(cluster.getNodeId(), holder.getSeq(), false);
    return Future.<Void>future(done -> cluster.removeRegistration(consumer.address(), info, done));
  }

  private static Optional<HandlerHolder<?>> holderOf(MessageConsumer<?> consumer) {
    ConcurrentCyclicSequence<HandlerHolder<?>> holders = handlers(consumer).get(consumer.address());
    return holders == null ? Optional.empty() : new Table(holders).find(consumer);
  }

  /** The consumers of these holders that are not diverted. */
  private static Stream<MessageConsumer<?>> consumersIn(Stream<HandlerHolder<?>> holders) {
    return holders
        .filter(holder -> !(holder instanceof StandIn))
        .map(Routes::consumerOf)
        .filter(MessageConsumer.class::isInstance)
        .map(consumer -> (MessageConsumer<?>) consumer);
  }

  private static Map<String, ConcurrentCyclicSequence<HandlerHolder<?>>> handlers(
      MessageConsumer<?> any) {
    return Registrations.of(Registrations.contextOf(any).owner().eventBus());
  }

  private static Object consumerOf(HandlerHolder<?> holder) {
    return original(holder).getHandler();
  }

  private static HandlerHolder<?> original(HandlerHolder<?> holder) {
    return holder instanceof StandIn<?> standIn ? standIn.diverted : holder;
  }

  private static HandlerHolder<?>[] arrayOf(List<HandlerHolder<?>> holders) {
    return holders.toArray(HandlerHolder<?>[]::new);
  }

  private static void edit(MessageConsumer<?> consumer, Consumer<Table> change) {
    handlers(consumer)
        .computeIfPresent(
            consumer.address(),
            (address, before) -> {
              ConcurrentCyclicSequence<HandlerHolder<?>> after = new Table(before).with(change);
              return after.size() == 0 ? null : after;
            });
  }

  /** A copy of the consumers of one address, which is edited once. */
  private static final class Table {
    private final List<HandlerHolder<?>> visible = new ArrayList<>();
    private final List<Hidden> hidden = new ArrayList<>();
    private final List<Claimant> claimants = new ArrayList<>();

    Table(ConcurrentCyclicSequence<HandlerHolder<?>> holders) {
      if (holders instanceof Edited edited) {
        visible.addAll(edited.table.visible);
        hidden.addAll(edited.table.hidden);
        claimants.addAll(edited.table.claimants);
      } else {
        holders.forEach(visible::add);
      }
    }

    Optional<HandlerHolder<?>> find(Object consumer) {
      for (HandlerHolder<?> holder : visible) {
        if (consumerOf(holder) == consumer) {
          return Optional.of(holder);
        }
      }
      return hidden.stream()
          .<HandlerHolder<?>>map(Hidden::holder)
          .filter(holder -> consumerOf(holder) == consumer)
          .findFirst();
    }

    ConcurrentCyclicSequence<HandlerHolder<?>> with(Consumer<Table> change) {
      change.accept(this);
      if (visible.isEmpty()) {
        // Vert.x forgets an address without visible consumers.
        return new ConcurrentCyclicSequence<>(
            hidden.stream().map(Hidden::holder).toArray(HandlerHolder<?>[]::new));
      }
      return hidden.isEmpty() && claimants.isEmpty()
          ? new ConcurrentCyclicSequence<>(arrayOf(visible))
          : new Edited(this);
    }

    void add(HandlerHolder<?> holder) {
      if (!claimants.isEmpty() && consumerOf(holder) instanceof MessageConsumer<?> consumer) {
        Object scope = claimants.get(0).scope().finder().apply(consumer);
        for (Claimant claimant : claimants) {
          Optional<BooleanSupplier> ownerSends =
              claimant.scope().identity() == scope
                  ? claimant.claim().hides(consumer, holder.isLocalOnly())
                  : Optional.empty();
          if (ownerSends.isPresent()) {
            hidden.add(new Hidden(holder, ownerSends.get()));
            return;
          }
        }
      }
      visible.add(holder);
    }

    void remove(Object consumer) {
      visible.removeIf(holder -> consumerOf(holder) == consumer);
      hidden.removeIf(one -> consumerOf(one.holder()) == consumer);
      claimants.removeIf(claimant -> claimant.consumer() == consumer);
    }

    void hide(Object consumer, BooleanSupplier ownerSends) {
      Predicate<HandlerHolder<?>> own = holder -> consumerOf(holder) == consumer;
      visible.stream().filter(own).forEach(holder -> hidden.add(new Hidden(holder, ownerSends)));
      visible.removeIf(own);
    }

    void reveal(Object consumer) {
      Predicate<Hidden> own = one -> consumerOf(one.holder()) == consumer;
      hidden.stream().filter(own).map(Hidden::holder).forEach(visible::add);
      hidden.removeIf(own);
    }
  }

  /** Stands in for Vert.x's list only while it has hidden consumers or claims. */
  private static final class Edited extends ConcurrentCyclicSequence<HandlerHolder<?>> {
    private final Table table;

    Edited(Table table) {
      super(arrayOf(table.visible));
      this.table = table;
    }

    @Override
    public ConcurrentCyclicSequence<HandlerHolder<?>> add(HandlerHolder<?> holder) {
      return new Table(this).with(copy -> copy.add(holder));
    }

    @Override
    public ConcurrentCyclicSequence<HandlerHolder<?>> remove(HandlerHolder<?> holder) {
      return new Table(this).with(copy -> copy.remove(consumerOf(holder)));
    }

    @Override
    public HandlerHolder<?> next() {
      for (Hidden one : table.hidden) {
        if (one.ownerSends().getAsBoolean()) {
          return one.holder();
        }
      }
      return super.next();
    }
  }
}
