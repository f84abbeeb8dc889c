package dev.vertxmesh.application;

import dev.vertxmesh.controller.OwnedController;
import dev.vertxmesh.controller.stored.SavedMesh;
import dev.vertxmesh.model.Extent;
import dev.vertxmesh.model.reconciler.Observed;
import dev.vertxmesh.model.reconciler.Plan;
import dev.vertxmesh.platform.Capability;
import dev.vertxmesh.proc.ProcAgent;
import dev.vertxmesh.proc.delivery.InboundLinks;
import dev.vertxmesh.protocol.ActionConsumer.Ack;
import dev.vertxmesh.protocol.Json;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Loads and verifies the classes in and below the package of one class, as far as its fields lead
 * to them. Blocks.
 */
final class PartLoader {

  private final String within;
  private final Function<Field, Type> typeOf;
  private final Set<Class<?>> loaded = new HashSet<>();

  private PartLoader(Class<?> root, Function<Field, Type> typeOf) {
    this.within = root.getPackageName();
    this.typeOf = typeOf;
  }

  /** Loads the parts that every controller has, and what it needs to talk to its agent. */
  static void loadController() {
    new PartLoader(OwnedController.class, Field::getType).load(OwnedController.class);
    for (Class<?> root : List.of(Plan.class, Observed.class, InboundLinks.class)) {
      new PartLoader(root, Field::getGenericType).load(root);
    }
    List.of(Capability.CODECS, Capability.INTERCEPTORS).forEach(Capability::isAvailable);
    // The first comparison of two records links what all later ones share.
    boolean unused = Extent.unity().equals(Extent.of("rank", 1));
  }

  /**
   * Loads what a JVM needs to take over a verticle, which is down meanwhile. Generic types also
   * lead to optional parts, and to the elements of collections.
   */
  static Void loadTakeover() {
    for (Class<?> root : List.of(OwnedController.class, Plan.class, ProcAgent.class)) {
      new PartLoader(root, Field::getGenericType).load(root);
    }
    SavedMesh.prepare();
    // The first buffer initializes the allocators of Netty.
    Json.toBuffer(Ack.YES);
    return null;
  }

  private void load(Type type) {
    if (type instanceof ParameterizedType container) {
      for (Type element : container.getActualTypeArguments()) {
        load(element);
      }
    } else if (type instanceof Class<?> part
        && part.getPackageName().startsWith(within)
        && loaded.add(part)) {
      for (Field field : part.getDeclaredFields()) {
        load(typeOf.apply(field));
      }
      for (Class<?> nested : part.getDeclaredClasses()) {
        load(nested);
      }
    }
  }
}
