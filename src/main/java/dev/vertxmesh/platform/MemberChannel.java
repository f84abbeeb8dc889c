package dev.vertxmesh.platform;

import com.hazelcast.cluster.Address;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.serialization.Data;
import com.hazelcast.spi.impl.eventservice.EventRegistration;
import com.hazelcast.spi.impl.eventservice.EventService;
import com.hazelcast.spi.impl.eventservice.impl.EventServiceImpl;
import com.hazelcast.spi.impl.eventservice.impl.EventServiceSegment;
import com.hazelcast.topic.MessageListener;
import com.hazelcast.topic.impl.TopicService;
import io.vertx.core.Vertx;
import io.vertx.spi.cluster.hazelcast.HazelcastClusterManager;
import java.lang.reflect.Constructor;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/**
 * Sends texts over the connections between Hazelcast members, at most once and in any order. They
 * are the events of a topic, so no member needs our classes. Unlike {@code ITopic}, this class does
 * not send them through the owner of a partition, which may be dead.
 */
public final class MemberChannel {

  private static final String SERVICE = TopicService.SERVICE_NAME;
  private static final Constructor<?> EVENT =
      PrivateMembers.constructor(
          "com.hazelcast.topic.impl.TopicEvent", String.class, Data.class, Address.class);

  /** The first of the order keys that mark our events, so that no others need to be decoded. */
  private static final int FIRST_KEY = 0x6d657300;

  private static final int KEYS = 64;

  private final Node node;
  private final EventService events;
  private final Optional<EventBypass> bypass;

  public MemberChannel(Vertx vertx) {
    this.node = nodeOf(vertx);
    this.events = node.getNodeEngine().getEventService();
    this.bypass =
        Capability.HEARTBEATS.isAvailable()
            ? Optional.of(EventBypass.of(node.getNodeEngine()))
            : Optional.empty();
  }

  static Node nodeOf(Vertx vertx) {
    return HazelcastMembers.nodeOf(
        ((HazelcastClusterManager) ClusterManagers.of(vertx)).getHazelcastInstance());
  }

  /**
   * Passes the texts for {@code address} to {@code receiver}, which must not block. Completes once
   * all members know the address, with the action that removes it.
   */
  public CompletableFuture<Runnable> listen(String address, Consumer<String> receiver) {
    MessageListener<String> listener = message -> receiver.accept(message.getMessageObject());
    return events
        .registerListenerAsync(SERVICE, address, listener)
        .thenApplyAsync(
            registration -> {
              bypass.ifPresent(own -> own.add(registration.getId()));
              return () -> remove(address, registration);
            },
            Runnable::run);
  }

  private void remove(String address, EventRegistration registration) {
    bypass.ifPresent(own -> own.remove(registration.getId()));
    // If this fails, the other members drop the address when this one leaves.
    var unused = events.deregisterListenerAsync(SERVICE, address, registration.getId());
  }

  /** Calls {@code listener} once this member has shut down. */
  public void onShutdown(Runnable listener) {
    node.hazelcastInstance
        .getLifecycleService()
        .addLifecycleListener(
            event -> {
              if (event.getState() == LifecycleState.SHUTDOWN) {
                listener.run();
              }
            });
  }

  public boolean hasListener(String address) {
    return !events.getRegistrations(SERVICE, address).isEmpty();
  }

  /** The addresses with this prefix at which any member listens. */
  public List<String> addressesUnder(String prefix) {
    EventServiceSegment<?> topics = ((EventServiceImpl) events).getSegment(SERVICE, false);
    return topics == null
        ? List.of()
        : topics.getRegistrations().entrySet().stream()
            .filter(topic -> topic.getKey().startsWith(prefix) && !topic.getValue().isEmpty())
            .map(Map.Entry::getKey)
            .toList();
  }

  /** Sends a text, and returns false if no member listens at {@code address}. */
  public boolean send(String address, String text) {
    Collection<EventRegistration> receivers = events.getRegistrations(SERVICE, address);
    if (receivers.isEmpty()) {
      return false;
    }
    Object event =
        PrivateMembers.create(
            EVENT, address, node.getNodeEngine().toData(text), node.getThisAddress());
    // The key varies, because without the bypass it selects one of the event threads.
    events.publishEvent(
        SERVICE, receivers, event, FIRST_KEY + ThreadLocalRandom.current().nextInt(KEYS));
    return true;
  }

  static boolean isOrderKey(int key) {
    return key >= FIRST_KEY && key < FIRST_KEY + KEYS;
  }
}
