package dev.vertxmesh.platform;

import com.hazelcast.core.HazelcastException;
import com.hazelcast.internal.nio.Packet;
import com.hazelcast.spi.impl.NodeEngineImpl;
import com.hazelcast.spi.impl.PacketDispatcher;
import com.hazelcast.spi.impl.eventservice.impl.EventEnvelope;
import com.hazelcast.spi.impl.eventservice.impl.EventProcessor;
import com.hazelcast.spi.impl.eventservice.impl.EventServiceImpl;
import java.lang.reflect.Field;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/**
 * Delivers the events of a {@link MemberChannel} on the thread that has read them. In the queues of
 * Hazelcast's event threads they would wait for the application's listeners.
 */
final class EventBypass implements Consumer<Packet> {

  private static final Field CONSUMER =
      PrivateMembers.finalField(PacketDispatcher.class, "eventService");

  private final NodeEngineImpl engine;
  private final Consumer<Packet> queues;
  private final Set<UUID> registrations = ConcurrentHashMap.newKeySet();

  private EventBypass(NodeEngineImpl engine, Consumer<Packet> queues) {
    this.engine = engine;
    this.queues = queues;
  }

  /** Returns the bypass of a member, which the first call installs. */
  static synchronized EventBypass of(NodeEngineImpl engine) {
    Object current = PrivateMembers.read(CONSUMER, engine.getPacketDispatcher());
    if (current instanceof EventBypass installed) {
      return installed;
    }
    EventBypass bypass = new EventBypass(engine, engine.getEventService());
    try {
      CONSUMER.set(engine.getPacketDispatcher(), bypass);
    } catch (IllegalAccessException denied) {
      LoggerFactory.getLogger(EventBypass.class)
          .warn("heartbeats may wait behind Hazelcast's listeners: {}", denied.getMessage());
    }
    return bypass;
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
    if (!MemberChannel.isOrderKey(key) || !deliver(packet)) {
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
