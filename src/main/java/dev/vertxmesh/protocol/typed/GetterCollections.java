package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import java.io.IOException;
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

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
    List<SettableBeanProperty> properties = new ArrayList<>();
    builder.getProperties().forEachRemaining(properties::add);
    for (SettableBeanProperty property : properties) {
      if (property instanceof SetterlessProperty) {
        builder.addOrReplaceProperty(new Property(property), true);
      }
    }
    return builder;
  }

  /**
   * Whether the target lacks the elements, and was not filled by another property. Only plain
   * values are looked up, because the copy of any other element need not equal it.
   */
  private static boolean isIncomplete(Collection<?> target, Collection<?> elements) {
    if (target.size() != elements.size()) {
      return true;
    }
    Set<?> present = new HashSet<>(target);
    return elements.stream()
        .filter(one -> one instanceof String || one instanceof Integer || one instanceof Enum<?>)
        .anyMatch(one -> !present.contains(one));
  }

  private static final class Property extends SettableBeanProperty.Delegating {

    private static final long serialVersionUID = 1L;

    Property(SettableBeanProperty setterless) {
      super(setterless);
    }

    @Override
    protected SettableBeanProperty withDelegate(SettableBeanProperty setterless) {
      return new Property(setterless);
    }

    @Override
    public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean)
        throws IOException {
      set(bean, deserialize(parser, context));
    }

    @Override
    public void set(Object bean, Object elements) {
      try {
        Object target = getMember().getValue(bean);
        if (target instanceof Map<?, ?>) {
          PUT_ALL.invoke(target, elements);
        } else if (isIncomplete((Collection<?>) target, (Collection<?>) elements)) {
          ADD_ALL.invoke(target, elements);
        }
      } catch (RuntimeException | ReflectiveOperationException derived) {
        // It cannot be changed, or not even be computed yet. The sender has verified the result.
      }
    }
  }
}
