package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerFactory;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import dev.vertxmesh.protocol.typed.Layouts.Slot;
import java.util.function.Predicate;

/**
 * Writes a field that Jackson does not see, or a property whose type is {@code Object}. A value in
 * an {@code Object} arrives as plain JSON, and so is written without its hidden fields.
 */
final class FieldWriter extends BeanPropertyWriter {

  /** The field cannot be written. The next attempt omits it, if it is the key of an attribute. */
  static final class Unwritable extends JsonMappingException {

    private static final long serialVersionUID = 1L;

    final transient AnnotatedMember field;

    Unwritable(AnnotatedMember field, Throwable cause) {
      super(null, field.getName(), cause);
      this.field = field;
    }
  }

  private static final long serialVersionUID = 1L;

  /** The key of the attribute that is set within an {@code Object}. */
  private static final Object UNTYPED = new Object();

  /** The parsers of Vert.x accept 1,000 levels, of which the array of arguments takes one. */
  private static final int MAX_DEPTH = 999;

  /** Null for a property of Jackson. */
  private final transient Slot slot;

  private final transient Predicate<Object> appliesTo;
  private final boolean isUntyped;

  private FieldWriter(
      BeanPropertyWriter plain, PropertyName name, Slot slot, Predicate<Object> appliesTo) {
    super(plain, name);
    this.slot = slot;
    this.appliesTo = appliesTo;
    this.isUntyped = ValueClasses.isUntyped(plain.getType());
  }

  static BeanPropertyWriter guardIfUntyped(BeanPropertyWriter own) {
    return own.getClass() == BeanPropertyWriter.class && ValueClasses.isUntyped(own.getType())
        ? new FieldWriter(own, own.getFullName(), null, null)
        : own;
  }

  /** Writes a slot by its field or its accessor, for the beans that {@code appliesTo} accepts. */
  static FieldWriter of(
      SerializationConfig config, Slot slot, AnnotatedMember member, Predicate<Object> appliesTo) {
    JavaType type = member.getType();
    BeanPropertyWriter plain =
        new BeanPropertyWriter(
            SimpleBeanPropertyDefinition.construct(config, member),
            member,
            null,
            type,
            null,
            ValueClasses.call(
                () -> BeanSerializerFactory.instance.createTypeSerializer(config, type)),
            null,
            false,
            null,
            null);
    return new FieldWriter(plain, plain.getFullName(), slot, appliesTo);
  }

  @Override
  protected BeanPropertyWriter _new(PropertyName name) {
    return new FieldWriter(this, name, slot, appliesTo);
  }

  @Override
  public void serializeAsElement(Object bean, JsonGenerator tokens, SerializerProvider provider)
      throws Exception {
    if (slot == null) {
      super.serializeAsElement(bean, tokens, provider);
    }
  }

  @Override
  public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider)
      throws Exception {
    Object outer = provider.getAttribute(UNTYPED);
    try {
      if (slot == null || isWanted(bean, tokens, provider)) {
        provider.setAttribute(UNTYPED, isUntyped ? UNTYPED : outer);
        if (slot != null && slot.isVital() && !JsonTokens.isPlain(get(bean), MAX_DEPTH)) {
          // This stands for a helper, whose getters must not be called. The reader refuses it.
          tokens.writeBooleanField(getName(), true);
        } else {
          super.serializeAsField(bean, tokens, provider);
        }
      }
    } catch (Exception failure) {
      throw slot == null || failure instanceof Unwritable
          ? failure
          : new Unwritable(slot.field(), failure);
    } finally {
      provider.setAttribute(UNTYPED, outer);
    }
  }

  private boolean isWanted(Object bean, JsonGenerator tokens, SerializerProvider provider)
      throws Exception {
    boolean isHidden = slot.accessor().isEmpty();
    if (provider.getAttribute(slot.field()) != null
        || (isHidden && provider.getAttribute(UNTYPED) != null)
        || !appliesTo.test(bean)) {
      return false;
    }
    Object value = get(bean);
    if (value == null || getType().isPrimitive()) {
      // The receiver would make an empty Optional of null.
      return !getType().isReferenceType();
    } else if (value.getClass() == Object.class) {
      return false;
    } else if (!slot.holdsData()) {
      return slot.isVital() || JsonTokens.isPlain(value, MAX_DEPTH);
    } else if (isHidden && isUntyped && !JsonTokens.isPlain(value, MAX_DEPTH)) {
      throw new IllegalArgumentException("it would be replaced by a map");
    }
    int depth = 0;
    for (JsonStreamContext at = tokens.getOutputContext(); at != null; at = at.getParent()) {
      if (++depth > MAX_DEPTH
          || (at.getCurrentValue() == value
              && !provider.findValueSerializer(value.getClass()).usesObjectId())) {
        throw new IllegalArgumentException("it is nested too deeply, or contains itself");
      }
    }
    return true;
  }
}
