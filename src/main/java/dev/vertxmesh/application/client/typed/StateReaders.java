package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.FieldProperty;
import com.fasterxml.jackson.databind.deser.impl.PropertyValueBuffer;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import dev.vertxmesh.application.client.typed.Layouts.Layout;
import dev.vertxmesh.application.client.typed.Slot.Kind;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Makes Jackson give each field the value that it had at a typed proxy. Constructors and setters
 * run as usual, because they fill what does not travel. {@link Assignments} then undoes whatever
 * they have converted.
 */
final class StateReaders extends BeanDeserializerModifier {

  private static final long serialVersionUID = 1L;

  private final transient Layouts layouts;

  StateReaders(Layouts layouts) {
    this.layouts = layouts;
  }

  @Override
  public BeanDeserializerBuilder updateBuilder(
      DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
    if (layouts.losesAllState(bean.getType())) {
      builder.setValueInstantiator(new ValueInstantiator.Base(bean.getType()));
      return builder;
    } else if (builder.getBuildMethod() != null || bean.isRecordType()) {
      return builder;
    }
    Layout layout = layouts.of(bean.getType());
    Map<Integer, Slot> parameters = new HashMap<>();
    for (Slot slot : layout.slots()) {
      SettableBeanProperty known = builder.findProperty(PropertyName.construct(slot.name()));
      boolean isProperty = known != null && (!slot.isHidden() || known instanceof CreatorProperty);
      if (isProperty && slot.takesProperty()) {
        if (known instanceof CreatorProperty) {
          parameters.put(known.getCreatorIndex(), slot);
        } else {
          builder.addOrReplaceProperty(new Property(known, slot, slot.parameter() != null), true);
        }
      }
      if (slot.kind() != Kind.UNSENT
          && slot.kind() != Kind.CLOSED
          && !(isProperty && slot.isHidden())) {
        String name = slot.isHidden() ? slot.name() : slot.name() + Slot.OF_FIELD;
        builder.addOrReplaceProperty(new Property(readerOf(config, slot, name), slot, false), true);
      }
    }
    ValueInstantiator own = builder.getValueInstantiator();
    if (!parameters.isEmpty() || (layout.isComplete() && !own.canCreateUsingDefault())) {
      builder.setValueInstantiator(new Creator(own, parameters, layout.bareConstructor()));
    }
    return builder;
  }

  static SettableBeanProperty readerOf(DeserializationConfig config, Slot slot, String name) {
    return new FieldProperty(
            SimpleBeanPropertyDefinition.construct(
                config, slot.field(), PropertyName.construct(name)),
            slot.field().getType(),
            null,
            null,
            slot.field())
        .withValueDeserializer(new Reader(slot));
  }

  /** Sets a field, after the setter of its property if it has one. */
  private static final class Property extends SettableBeanProperty.Delegating {

    private static final long serialVersionUID = 1L;

    private final transient Slot slot;
    private final boolean hasSetter;
    private final boolean mayBeSorted;

    Property(SettableBeanProperty reader, Slot slot, boolean hasSetter) {
      super(reader);
      this.slot = slot;
      this.hasSetter = hasSetter;
      this.mayBeSorted = slot.isFinal() && slot.field().getType().isContainerType();
    }

    @Override
    protected SettableBeanProperty withDelegate(SettableBeanProperty reader) {
      return new Property(reader, slot, hasSetter);
    }

    @Override
    public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean)
        throws IOException {
      Object own = mayBeSorted && !parser.hasToken(JsonToken.VALUE_NULL) ? slot.get(bean) : null;
      if (own != null && Losses.comparatorOf(own) != null && clear(own)) {
        getValueDeserializer().deserialize(parser, context, own);
      } else {
        set(bean, deserialize(parser, context));
      }
    }

    /** Empties a collection to be filled again, unless it is an unmodifiable view. */
    private static boolean clear(Object sorted) {
      if (sorted instanceof AbstractCollection<?> elements) {
        elements.clear();
      } else if (sorted instanceof AbstractMap<?, ?> entries) {
        entries.clear();
      }
      return sorted instanceof AbstractCollection<?> || sorted instanceof AbstractMap<?, ?>;
    }

    @Override
    public void set(Object bean, Object value) throws IOException {
      if (hasSetter) {
        Object initial = slot.get(bean);
        try {
          delegate.set(bean, value);
        } catch (JsonMappingException refused) {
          // A field that was never set has a value which its setter need not accept.
          if (!Likeness.areAlike(bean, initial, value)) {
            Assignments.retry(() -> delegate.set(bean, value));
          }
        }
      }
      Assignments.assign(bean, slot, value, hasSetter);
    }

    @Override
    public Object setAndReturn(Object bean, Object value) throws IOException {
      set(bean, value);
      return bean;
    }
  }

  /** Creates a bean by its constructor, or without one if none takes its fields. */
  private static final class Creator extends ValueInstantiator.Delegating {

    private static final long serialVersionUID = 1L;

    /** The field of each parameter, or null. */
    private final transient Slot[] parameters;

    private final transient Optional<Constructor<?>> bare;

    Creator(ValueInstantiator own, Map<Integer, Slot> parameters, Optional<Constructor<?>> bare) {
      super(own);
      this.parameters = new Slot[parameters.keySet().stream().reduce(-1, Math::max) + 1];
      parameters.forEach((index, slot) -> this.parameters[index] = slot);
      this.bare = bare;
    }

    @Override
    public boolean canCreateUsingDefault() {
      return super.canCreateUsingDefault() || (bare.isPresent() && !canCreateFromObjectWith());
    }

    @Override
    public Object createUsingDefault(DeserializationContext context) throws IOException {
      return super.canCreateUsingDefault() || bare.isEmpty()
          ? super.createUsingDefault(context)
          : ValueClasses.call(bare.get()::newInstance);
    }

    @Override
    public Object createFromObjectWith(
        DeserializationContext context, SettableBeanProperty[] properties, PropertyValueBuffer sent)
        throws IOException {
      // Creating the bean fills in what an earlier version of its class has not sent.
      boolean[] isSent = new boolean[properties.length];
      for (int index = 0; index < isSent.length; index++) {
        isSent[index] = sent.hasParameter(properties[index]);
      }
      Object[] arguments = sent.getParameters(properties);
      Object bean = createFromObjectWith(context, arguments);
      for (int index = 0; index < parameters.length; index++) {
        Slot slot = parameters[index];
        if (slot != null && isSent[index]) {
          Assignments.assign(bean, slot, arguments[index], true);
        }
      }
      return bean;
    }
  }

  /** Finds the reader of a field only when it has a value, because a helper has no reader. */
  private static final class Reader extends JsonDeserializer<Object> {

    private final Slot slot;
    private volatile JsonDeserializer<Object> reader;

    Reader(Slot slot) {
      this.slot = slot;
    }

    private JsonDeserializer<Object> reader(DeserializationContext context)
        throws JsonMappingException {
      if (reader == null) {
        reader =
            context.findRootValueDeserializer(
                ImplicitAnnotations.typeOf(
                    context.getConfig(), slot.field(), slot.field().getType()));
      }
      return reader;
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return reader(context).deserialize(parser, context);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context, Object target)
        throws IOException {
      return reader(context).deserialize(parser, context, target);
    }

    @Override
    public Object getNullValue(DeserializationContext context) throws JsonMappingException {
      if (slot.field().getRawType() == Optional.class) {
        return Optional.empty();
      }
      boolean hasOwn =
          slot.field().getType().isReferenceType() || slot.field().getType().isPrimitive();
      return hasOwn ? reader(context).getNullValue(context) : null;
    }
  }
}
