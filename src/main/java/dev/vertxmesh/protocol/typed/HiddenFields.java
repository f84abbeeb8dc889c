package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.FieldProperty;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import dev.vertxmesh.protocol.typed.Layouts.Slot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Adds the fields that Jackson does not see to the properties of a class. The mapper for JSON
 * callers gets only those with an accessor, and so can neither write nor read a hidden one.
 */
record HiddenFields(Layouts layouts, Peer peer) {

  /** Stands for a value that could not be read, so that the field keeps its own. */
  private static final Object UNREAD = new Object();

  SimpleModule module() {
    return new SimpleModule(HiddenFields.class.getName())
        .setSerializerModifier(
            new BeanSerializerModifier() {
              @Override
              public List<BeanPropertyWriter> changeProperties(
                  SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> own) {
                List<BeanPropertyWriter> all = new ArrayList<>(own);
                all.replaceAll(FieldWriter::guardIfUntyped);
                find(bean).forEach(slot -> addWriters(config, bean, slot, all));
                return all;
              }
            })
        .setDeserializerModifier(
            new BeanDeserializerModifier() {
              @Override
              public BeanDeserializerBuilder updateBuilder(
                  DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder own) {
                if (peer == Peer.PROXY && layouts.isAlwaysRefused(bean.getType())) {
                  own.setValueInstantiator(new ValueInstantiator.Base(bean.getType()));
                } else if (own.getBuildMethod() == null) {
                  find(bean).forEach(slot -> addReader(config, slot, own));
                }
                return own;
              }
            });
  }

  private List<Slot> find(BeanDescription bean) {
    return layouts.of(bean.getType()).stream().filter(slot -> slot.travelsTo(peer)).toList();
  }

  /** A JSON caller sees what the accessor shows. A lazy proxy of Hibernate has empty fields. */
  private void addWriters(
      SerializationConfig config, BeanDescription bean, Slot slot, List<BeanPropertyWriter> all) {
    AnnotatedField field = slot.field();
    Predicate<Object> byField =
        slot.accessor().isEmpty()
            ? isNotRepeated(bean, field)
            : owner -> peer == Peer.PROXY && owner.getClass() == field.getDeclaringClass();
    all.add(FieldWriter.of(config, slot, field, byField));
    slot.accessor()
        .map(method -> method.withAnnotations(field.getAllAnnotations()))
        .ifPresent(method -> all.add(FieldWriter.of(config, slot, method, byField.negate())));
  }

  /** If a property of another name carries the same beans, the JSON would double at each level. */
  private static Predicate<Object> isNotRepeated(BeanDescription bean, AnnotatedField field) {
    Class<?> leaf = ValueClasses.leaf(field.getType()).getRawClass();
    boolean isTree = field.getType().isContainerType() && leaf == bean.getBeanClass();
    Predicate<Object> isOwn = owner -> true;
    for (BeanPropertyDefinition twin : bean.findProperties()) {
      if (!twin.hasGetter() || twin.hasField() || !twin.getPrimaryType().equals(field.getType())) {
        continue;
      }
      if (twin.hasSetter() && field.getType().isReferenceType()) {
        // As null, the field would replace the nested empty Optional that the setter has got.
        isOwn = isOwn.and(one -> !holdsEmpty(field.getValue(one)));
      }
      if (!ValueClasses.isOfJdk(leaf) && (twin.hasSetter() || isTree)) {
        // Without a setter, an equal list may be a view, which Jackson cannot fill.
        BiPredicate<Object, Object> same = twin.hasSetter() ? Objects::equals : (a, b) -> a == b;
        isOwn = isOwn.and(one -> !same.test(field.getValue(one), twin.getGetter().getValue(one)));
      }
    }
    return isOwn;
  }

  private static boolean holdsEmpty(Object value) {
    return value instanceof Optional<?> outer
        && outer.isPresent()
        && (outer.get().equals(Optional.empty()) || holdsEmpty(outer.get()));
  }

  /** A proxy sends the field as it is, which a setter of that name might convert again. */
  private void addReader(DeserializationConfig config, Slot slot, BeanDeserializerBuilder bean) {
    AnnotatedField field = slot.field();
    SimpleBeanPropertyDefinition name = SimpleBeanPropertyDefinition.construct(config, field);
    SettableBeanProperty known = bean.findProperty(name.getFullName());
    FieldProperty plain = new FieldProperty(name, field.getType(), null, null, field);
    if (peer == Peer.PROXY && !(known instanceof CreatorProperty)) {
      SettableBeanProperty lenient = plain.withValueDeserializer(new Reader(slot, known != null));
      bean.addOrReplaceProperty(
          new CustomSetter(lenient, (to, sent) -> set(field, to, sent)), true);
    } else if (known == null) {
      bean.addProperty(plain);
    }
  }

  /** A collection that has the same elements stays, because it may be sorted or thread-safe. */
  private static void set(AnnotatedField field, Object owner, Object sent) {
    if (sent != UNREAD
        && !(field.getType().isContainerType() && Objects.equals(field.getValue(owner), sent))) {
      field.setValue(owner, sent);
    }
  }

  /** Skips a value that cannot be read, because only a vital field fails a call. */
  private static final class Reader extends JsonDeserializer<Object> {

    private final AnnotatedField field;
    private final boolean isVital;
    private final boolean hasSetter;

    Reader(Slot slot, boolean hasSetter) {
      this.field = slot.field();
      this.isVital = slot.isVital();
      this.hasSetter = hasSetter;
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      if (isVital && parser.hasToken(JsonToken.VALUE_TRUE)) {
        // It stands for a helper, which Jackson would build from it if a constructor allows that.
        return context.handleUnexpectedToken(field.getType(), parser);
      }
      JsonStreamContext inner = parser.getParsingContext();
      JsonStreamContext owner = parser.currentToken().isStructStart() ? inner.getParent() : inner;
      try {
        return context.readValue(parser, field.getType());
      } catch (IOException | RuntimeException unreadable) {
        if (isVital) {
          throw unreadable;
        }
        LostFields.warn(field.getDeclaringClass(), field.getName());
        while (parser.getParsingContext() != owner && parser.nextToken() != null) {
          parser.skipChildren();
        }
        return UNREAD;
      }
    }

    /**
     * As in release 0.9, only a setter gets Jackson's nested empty {@code Optional<Optional<T>>}.
     */
    @Override
    public Object getNullValue(DeserializationContext context) throws JsonMappingException {
      if (field.getRawType() == Optional.class && !hasSetter) {
        return Optional.empty();
      }
      return field.getType().isReferenceType()
          ? context.findRootValueDeserializer(field.getType()).getNullValue(context)
          : null;
    }
  }
}
