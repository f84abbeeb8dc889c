package dev.vertxmesh.platform;

import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageConsumer;
import io.vertx.core.eventbus.impl.EventBusImpl;
import io.vertx.core.eventbus.impl.HandlerHolder;
import io.vertx.core.eventbus.impl.HandlerRegistration;
import io.vertx.core.impl.utils.ConcurrentCyclicSequence;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Edits the consumers among which this node distributes the messages of an address. A hidden
 * consumer is registered, but receives only what its owner sends. Each edit is atomic.
 */
public final class Routes {

  private static final VarHandle BUS = PrivateMembers.handle(HandlerRegistration.class, "bus");
  private static final VarHandle HANDLERS = PrivateMembers.handle(EventBusImpl.class, "handlerMap");

  /** Decides which new consumers of an address are hidden from the start. */
  public interface Claim {
    /**
     * Called with locks of Vert.x held.
     *
     * @return for a consumer to hide, a test of whether its owner runs on the current thread
     */
    Optional<BooleanSupplier> hides(MessageConsumer<?> added);
  }

  private record Hidden(Object holder, BooleanSupplier ownerSends) {}

  private record Claimant(Object consumer, Claim claim) {}

  private Routes() {}

  /** Applies {@code claim} to the address of {@code consumer}, until that is removed. */
  public static void claim(MessageConsumer<?> consumer, Claim claim) {
    edit(consumer, table -> table.claimants.add(new Claimant(consumer, claim)));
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

  /** The next of the visible consumers that pass {@code test} and may take this message. */
  public static Optional<MessageConsumer<?>> alternative(
      MessageConsumer<?> consumer, Message<?> message, Predicate<MessageConsumer<?>> test) {
    ConcurrentCyclicSequence<Object> holders = handlers(consumer).get(consumer.address());
    if (holders == null) {
      return Optional.empty();
    }
    for (Iterator<Object> turn = holders.iterator(false); turn.hasNext(); ) {
      if (consumerOf(turn.next()) instanceof MessageConsumer<?> other
          && !(Consumers.isLocalOnly(other) && Consumers.isFromAnotherNode(message))
          && test.test(other)) {
        return Optional.of(other);
      }
    }
    return Optional.empty();
  }

  static EventBusImpl busOf(MessageConsumer<?> consumer) {
    return (EventBusImpl) BUS.get(consumer);
  }

  private static Map<String, ConcurrentCyclicSequence<Object>> handlers(MessageConsumer<?> any) {
    return (Map<String, ConcurrentCyclicSequence<Object>>) HANDLERS.get(busOf(any));
  }

  private static Object consumerOf(Object holder) {
    return ((HandlerHolder<?>) holder).getHandler();
  }

  private static void edit(MessageConsumer<?> consumer, Consumer<Table> change) {
    handlers(consumer)
        .computeIfPresent(
            consumer.address(),
            (address, before) -> {
              ConcurrentCyclicSequence<Object> after = new Table(before).with(change);
              return after.size() == 0 ? null : after;
            });
  }

  /** A copy of the consumers of one address, which is edited once. */
  private static final class Table {
    private final List<Object> visible = new ArrayList<>();
    private final List<Hidden> hidden = new ArrayList<>();
    private final List<Claimant> claimants = new ArrayList<>();

    Table(ConcurrentCyclicSequence<Object> holders) {
      holders.forEach(visible::add);
      if (holders instanceof Edited edited) {
        hidden.addAll(edited.table.hidden);
        claimants.addAll(edited.table.claimants);
      }
    }

    ConcurrentCyclicSequence<Object> with(Consumer<Table> change) {
      change.accept(this);
      if (visible.isEmpty()) {
        // Vert.x forgets an address without visible consumers.
        return new ConcurrentCyclicSequence<>(hidden.stream().map(Hidden::holder).toArray());
      }
      return hidden.isEmpty() && claimants.isEmpty()
          ? new ConcurrentCyclicSequence<>(visible.toArray())
          : new Edited(this);
    }

    void add(Object holder) {
      if (consumerOf(holder) instanceof MessageConsumer<?> consumer) {
        for (Claimant claimant : claimants) {
          Optional<BooleanSupplier> ownerSends = claimant.claim().hides(consumer);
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
      Predicate<Object> own = holder -> consumerOf(holder) == consumer;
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
  private static final class Edited extends ConcurrentCyclicSequence<Object> {
    private final Table table;

    Edited(Table table) {
      super(table.visible.toArray());
      this.table = table;
    }

    @Override
    public ConcurrentCyclicSequence<Object> add(Object holder) {
      return new Table(this).with(copy -> copy.add(holder));
    }

    @Override
    public ConcurrentCyclicSequence<Object> remove(Object holder) {
      return new Table(this).with(copy -> copy.remove(consumerOf(holder)));
    }

    @Override
    public Object next() {
      for (Hidden one : table.hidden) {
        if (one.ownerSends().getAsBoolean()) {
          return one.holder();
        }
      }
      return super.next();
    }
  }
}
