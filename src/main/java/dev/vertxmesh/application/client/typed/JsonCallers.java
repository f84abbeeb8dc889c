package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.PropertyValueBuffer;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import dev.vertxmesh.application.client.typed.Layouts.Layout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A JSON caller gets what Jackson shows. Only a class that shows nothing shows its accessors. */
record JsonCallers(Layouts layouts, SerializationConfig jackson) {

  SimpleModule module() {
    return new SimpleModule(JsonCallers.class.getName())
        .setSerializerModifier(
            new BeanSerializerModifier() {
              @Override
              public List<BeanPropertyWriter> changeProperties(
                  SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> own) {
                List<BeanPropertyWriter> all = new ArrayList<>(own);
                accessors(bean)
                    .forEach(slot -> all.add(StateWriters.writerOf(config, slot, slot.accessor())));
                return all;
              }
            })
        .setDeserializerModifier(
            new BeanDeserializerModifier() {
              @Override
              public BeanDeserializerBuilder updateBuilder(
                  DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder own) {
                if (own.getBuildMethod() == null) {
                  accessors(bean).stream()
                      .filter(slot -> own.findProperty(PropertyName.construct(slot.name())) == null)
                      .forEach(
                          slot ->
                              own.addProperty(StateReaders.readerOf(config, slot, slot.name())));
                  PrimaryConstructor.of(bean.getBeanClass())
                      .ifPresent(primary -> guard(bean, primary, own));
                }
                return own;
              }
            });
  }

  private List<Slot> accessors(BeanDescription bean) {
    Layout layout = layouts.of(bean.getType());
    BeanDescription own = jackson.introspect(layout.type());
    return own.findAnyGetter() != null
            || own.findProperties().stream().anyMatch(BeanPropertyDefinition::couldSerialize)
        ? List.of()
        : layout.slots().stream()
            .filter(slot -> slot.accessor() != null && slot.kind() == Slot.Kind.DATA)
            .toList();
  }

  /**
   * A caller names a field that it can see, but a parameter of another name may mean something
   * else.
   */
  private void guard(
      BeanDescription bean, PrimaryConstructor primary, BeanDeserializerBuilder builder) {
    Map<Integer, Slot> unnamed = new HashMap<>();
    for (Slot slot : layouts.of(bean.getType()).slots()) {
      if (builder.findProperty(PropertyName.construct(slot.name()))
              instanceof CreatorProperty parameter
          && (!slot.isHidden() || accessors(bean).contains(slot))
          && !primary.hasParameter(slot.field().getName())) {
        unnamed.put(parameter.getCreatorIndex(), slot);
      }
    }
    if (!unnamed.isEmpty()) {
      builder.setValueInstantiator(new Unconverted(builder.getValueInstantiator(), unnamed));
    }
  }

  /** Refuses an argument that its constructor converts. One that it only normalizes is accepted. */
  private static final class Unconverted extends ValueInstantiator.Delegating {

    private static final long serialVersionUID = 1L;

    private final transient Map<Integer, Slot> parameters;

    Unconverted(ValueInstantiator own, Map<Integer, Slot> parameters) {
      super(own);
      this.parameters = parameters;
    }

    @Override
    public Object createFromObjectWith(
        DeserializationContext context, SettableBeanProperty[] properties, PropertyValueBuffer sent)
        throws IOException {
      Object[] arguments = sent.getParameters(properties);
      Object bean = createFromObjectWith(context, arguments);
      for (Map.Entry<Integer, Slot> parameter : parameters.entrySet()) {
        Slot slot = parameter.getValue();
        Object shown = shown(slot, bean);
        if (!Likeness.areAlike(bean, shown, arguments[parameter.getKey()])) {
          Object[] again = arguments.clone();
          again[parameter.getKey()] = slot.get(bean);
          if (!Likeness.areAlike(bean, shown, shown(slot, createFromObjectWith(context, again)))) {
            context.reportInputMismatch(
                getValueClass(),
                "its constructor would convert %s: name its parameters with @JsonProperty",
                slot);
          }
        }
      }
      return bean;
    }

    private static Object shown(Slot slot, Object bean) {
      return slot.isHidden() ? slot.get(bean) : slot.getter().getValue(bean);
    }
  }
}
