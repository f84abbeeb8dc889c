package dev.vertxmesh.platform;

import com.hazelcast.core.HazelcastException;
import com.hazelcast.internal.nio.Packet;
import com.hazelcast.spi.impl.NodeEngineImpl;
import com.hazelcast.spi.impl.PacketDispatcher;
import com.hazelcast.spi.impl.eventservice.impl.EventEnvelope;
import com.hazelcast.spi.impl.eventservice.impl.EventProcessor;
import com.hazelcast.spi.impl.eventservice.impl.EventServiceImpl;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Delivers the events of a {@link MemberChannel} on the thread that has read them. In the queues of
 * Hazelcast's event threads they would wait for the application's listeners.
 */
final class EventBypass implements Consumer<Packet> {

  private static final Field CONSUMER =
      PrivateMembers.field(PacketDispatcher.class, "eventService");
  private static final VarHandle TYPED_CONSUMER =
      PrivateMembers.handle(PacketDispatcher.class, "eventService");

  /** The first of the order keys that mark our events, so that no others need to be decoded. */
  private static final int FIRST_KEY = 0x6d657300;

  private static final int KEYS = 64;

  private final NodeEngineImpl engine;
  private final Consumer<Packet> queues;
  private final Set<UUID> registrations = ConcurrentHashMap.newKeySet();

  private EventBypass(NodeEngineImpl engine, Consumer<Packet> queues) {
    this.engine = engine;
    this.queues = queues;
  }

  /** Returns the bypass of a member, which the first call installs. */
  static synchronized EventBypass of(NodeEngineImpl engine) {
    Consumer<Packet> current = (Consumer<Packet>) TYPED_CONSUMER.get(engine.getPacketDispatcher());
    if (current instanceof EventBypass installed) {
      return installed;
    }
    EventBypass bypass = new EventBypass(engine, current);
    PrivateMembers.write(CONSUMER, engine.getPacketDispatcher(), bypass);
    return bypass;
  }

  /** A key for an event. It varies, because on release 0.6 it selects one of the event threads. */
  static int orderKey() {
    return FIRST_KEY + ThreadLocalRandom.current().nextInt(KEYS);
  }

  void add(UUID registration) {
    registrations.add(registration);
  }

  void remove(UUID registration) {
    registrations.remove(registration);
  }

  @Override
  public void accept(Packet packet) {
    int key = packet.getPartitionId();
    if (key < FIRST_KEY || key >= FIRST_KEY + KEYS || !deliver(packet)) {
      queues.accept(packet);
    }
  }

  private boolean deliver(Packet packet) {
    EventEnvelope envelope;
    try {
      envelope = engine.toObject(packet);
    } catch (HazelcastException notOurs) {
      return false;
    }
    if (!registrations.contains(envelope.getEventId())) {
      return false;
    }
    new EventProcessor((EventServiceImpl) engine.getEventService(), envelope, 0).run();
    return true;
  }
}
