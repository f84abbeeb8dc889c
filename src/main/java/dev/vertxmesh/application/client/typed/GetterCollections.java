package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads a collection or a map that has only a getter. Jackson adds to what the getter returns,
 * which fails if that is derived from other properties, and repeats the elements of a list that has
 * two getters. Here both are left as they are.
 */
final class GetterCollections extends BeanDeserializerModifier {

  private static final long serialVersionUID = 1L;

  // The types of the elements are only known at run time.
  private static final Method ADD_ALL =
      ValueClasses.method(Collection.class, "addAll", Collection.class).orElseThrow();
  private static final Method PUT_ALL =
      ValueClasses.method(Map.class, "putAll", Map.class).orElseThrow();

  private final Peer peer;

  GetterCollections(Peer peer) {
    this.peer = peer;
  }

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
    List<SettableBeanProperty> properties = new ArrayList<>();
    builder.getProperties().forEachRemaining(properties::add);
    for (SettableBeanProperty property : properties) {
      if (property instanceof SetterlessProperty) {
        boolean hasAlias =
            properties.stream().filter(one -> one.getType().equals(property.getType())).count() > 1;
        builder.addOrReplaceProperty(
            new CustomSetter(property, (owner, sent) -> fill(property, hasAlias, owner, sent)),
            true);
      }
    }
    return builder;
  }

  /** With {@code hasAlias}, another property may have filled the same collection. */
  private void fill(SettableBeanProperty property, boolean hasAlias, Object bean, Object sent) {
    try {
      Object target = property.getMember().getValue(bean);
      if (target instanceof Map<?, ?>) {
        PUT_ALL.invoke(target, sent);
      } else if ((peer == Peer.JSON && !hasAlias)
          || !hasAll((Collection<?>) target, (Collection<?>) sent)) {
        ADD_ALL.invoke(target, sent);
      }
    } catch (RuntimeException | ReflectiveOperationException derived) {
      // It cannot be changed, or not even be computed yet.
    }
  }

  /** A proxy sends all elements, whose copies need not be equal unless they are plain values. */
  private boolean hasAll(Collection<?> target, Collection<?> sent) {
    Set<?> present = new HashSet<>(target);
    return target.size() == sent.size()
        && sent.stream()
            .filter(one -> peer == Peer.JSON || isPlain(one))
            .allMatch(present::contains);
  }

  private static boolean isPlain(Object value) {
    return value == null
        || (value instanceof Comparable<?> && ValueClasses.isOfJdk(value.getClass()));
  }
}
