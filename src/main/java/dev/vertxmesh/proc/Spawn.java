package dev.vertxmesh.proc;

import dev.vertxmesh.model.Cause;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.proc.intercept.ActorType;
import dev.vertxmesh.proc.restart.Succession;
import dev.vertxmesh.protocol.ActorAddress;
import dev.vertxmesh.protocol.ActorAddress.ActorAddresses;
import dev.vertxmesh.protocol.OfferKind;
import dev.vertxmesh.protocol.ProcMessages.SpawnActors;
import dev.vertxmesh.protocol.service.ServiceDefinition;
import dev.vertxmesh.runtime.Journal;
import dev.vertxmesh.runtime.keys.KeyedVerticles;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The names, addresses and deployment options of the actors of one spawn. */
record Spawn(SpawnActors request, ActorType type, ActorAddresses addresses) {

  private static final int MAX_RUNS_IN_NAME = 4;

  /** Replaces the list of keys, which the type has bound, and each restart would keep. */
  private static final JsonObject WITHOUT_KEYS = new JsonObject(Map.of());

  Spawn(SpawnActors request, ActorType type) {
    this(
        type.keys().isPresent() ? request.withConfig(WITHOUT_KEYS) : request,
        type,
        new ActorAddresses(request.mesh(), request.fencingToken(), request.extent()));
  }

  Optional<ServiceDefinition> service() {
    return type.service();
  }

  boolean hasKeys() {
    return type.keys().isPresent();
  }

  boolean hasShards() {
    return OfferKind.isOnDemand(request.type(), request.extent());
  }

  KeyedVerticles.Bound keys() {
    return type.keys().orElseThrow();
  }

  Deployable create(int rank) throws Exception {
    return hasKeys() ? keys().create(rank) : type.create();
  }

  boolean isSingleton() {
    return !hasKeys() && OfferKind.of(request.type()).equals(Optional.of(OfferKind.SINGLETON));
  }

  boolean startsFirst() {
    return request.startsFirst();
  }

  boolean staysAvailable() {
    return type.deployment().isPresent();
  }

  Succession succession() {
    if (service().isPresent()) {
      return Succession.NONE;
    }
    if (staysAvailable()) {
      return Succession.START_FIRST;
    }
    return startsFirst() ? Succession.ADDRESSES : Succession.STOP_FIRST;
  }

  DeploymentOptions options(int rank) {
    ThreadingModel threading =
        switch (request.threading()) {
          case EVENT_LOOP -> ThreadingModel.EVENT_LOOP;
          case WORKER -> ThreadingModel.WORKER;
          case VIRTUAL_THREAD -> ThreadingModel.VIRTUAL_THREAD;
        };
    return new DeploymentOptions(type.options())
        .setConfig(config(rank))
        .setClassLoader(type.loader())
        .setThreadingModel(threading);
  }

  private JsonObject config(int rank) {
    if (service().isPresent()) {
      return service().get().config().copy();
    }
    if (hasKeys()) {
      JsonObject value = keys().entry(rank).config();
      return value.containsKey(ActorAddress.CONFIG_KEY)
          ? value
          : value.put(ActorAddress.CONFIG_KEY, addresses.address(rank));
    }
    // Vert.x keeps this map, whose default table would have 16 slots for the address alone.
    Map<String, Object> own = new LinkedHashMap<>(2);
    own.putAll(request.config().getMap());
    return new JsonObject(own).put(ActorAddress.CONFIG_KEY, addresses.address(rank));
  }

  /** Records an exception for the application's page, if this is a verticle of an application. */
  void record(Vertx vertx, int rank, Cause cause) {
    if (OfferKind.of(request.type()).isPresent()) {
      Optional<String> key = hasKeys() ? Optional.of(keys().entry(rank).key()) : Optional.empty();
      Journal.of(vertx).onException(request.mesh(), rank, key, cause);
    }
  }

  Subject subject(Ranks ranks) {
    return new Subject(Subject.Kind.ACTOR, name(ranks));
  }

  String name(Ranks ranks) {
    if (hasKeys()) {
      return request.mesh() + "[" + keys().describe(ranks) + "]";
    }
    if (ranks.size() == 1) {
      return request.mesh() + "[" + ranks + "] " + request.extent().place(ranks.first());
    }
    boolean few = ranks.runs().size() <= MAX_RUNS_IN_NAME;
    return request.mesh() + "[" + (few ? ranks : ranks.size() + " ranks") + "]";
  }
}
