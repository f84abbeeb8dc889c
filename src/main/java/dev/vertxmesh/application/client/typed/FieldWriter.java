package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.util.NameTransformer;
import dev.vertxmesh.application.client.typed.Slot.Kind;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Writes a property or a field of a bean for a typed proxy, or refuses what it would lose. */
class FieldWriter extends BeanPropertyWriter {

  /**
   * What the writers of one class share.
   *
   * @param plainJson writes a value in an {@code Object}, which arrives as a JSON caller sees it
   * @param record null unless the class is a record that its canonical constructor rebuilds
   */
  record Owner(
      JavaType type, Losses losses, Supplier<SerializerProvider> plainJson, RecordState record) {

    boolean isGenerated(Object bean) {
      return bean.getClass() != type.getRawClass() && GeneratedProxies.isGenerated(bean.getClass());
    }
  }

  /** The attribute of a copy that shows what a receiver fills by itself. It checks no field. */
  static final Object TRIAL = new Object();

  private static final long serialVersionUID = 1L;

  final transient Owner owner;

  /** Null for a property that has no field, or whose annotations convert it. */
  final transient Slot slot;

  transient Consumer<Object> check;
  private final boolean isUntyped;
  final boolean isSorted;
  private final boolean mayBeProxy;

  /** What the receiver has filled the field with in a trial, if that holds for all values. */
  private transient volatile Object filled;

  FieldWriter(BeanPropertyWriter plain, PropertyName name, Owner owner, Slot slot) {
    super(plain, name);
    this.owner = owner;
    this.slot = slot;
    JavaType type = getType();
    boolean isConverted = Layouts.hasOwnConversion(getMember());
    this.isUntyped = ValueClasses.isUntyped(type);
    this.isSorted = slot != null && Losses.isSorted(type);
    this.mayBeProxy = !isConverted && !type.isFinal() && !ValueClasses.isOfJdk(type.getRawClass());
    this.check =
        isConverted
            ? Losses.NONE
            : isSorted ? owner.losses().checkWithoutOrder(type) : owner.losses().checkOf(type);
  }

  @Override
  protected BeanPropertyWriter _new(PropertyName name) {
    return new FieldWriter(this, name, owner, slot);
  }

  @Override
  public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider)
      throws Exception {
    write(bean, get(bean), tokens, provider);
  }

  /** Writes {@code given} as Jackson would. Each level of a value takes a frame of this method. */
  final void write(Object bean, Object given, JsonGenerator tokens, SerializerProvider typed)
      throws IOException {
    if (given == null) {
      writeNull(tokens, typed);
      return;
    }
    Object value = checked(bean, given, typed);
    SerializerProvider provider = isUntyped ? owner.plainJson().get() : typed;
    JsonSerializer<Object> writer = writerOf(value, provider);
    if (!isSuppressed(value, writer, provider)) {
      tokens.writeFieldName(_name);
      if (_typeSerializer == null) {
        writer.serialize(value, tokens, provider);
      } else {
        writer.serializeWithType(value, tokens, provider, _typeSerializer);
      }
    }
  }

  private void writeNull(JsonGenerator tokens, SerializerProvider provider) throws IOException {
    if (!_suppressNulls
        && (_suppressableValue == null
            || !provider.includeFilterSuppressNulls(_suppressableValue))) {
      tokens.writeFieldName(_name);
      Objects.requireNonNullElse(_nullSerializer, provider.getDefaultNullValueSerializer())
          .serialize(null, tokens, provider);
    }
  }

  private Object checked(Object bean, Object given, SerializerProvider provider) {
    Object value = mayBeProxy ? GeneratedProxies.unwrap(given) : given;
    if (check != Losses.NONE) {
      check.accept(value);
    }
    if (isSorted
        && !Losses.keepsOrder(value, null)
        && !isFilled(bean, provider, own -> own != null && Losses.keepsOrder(value, own))) {
      throw new IllegalArgumentException(
          slot
              + " would arrive in another order, because a comparator cannot travel: make it final and let its class fill it, or declare a List, a Set or a Map");
    }
    return value;
  }

  private JsonSerializer<Object> writerOf(Object value, SerializerProvider provider)
      throws IOException {
    JsonSerializer<Object> known =
        _serializer != null ? _serializer : _dynamicSerializers.serializerFor(value.getClass());
    return known != null
        ? known
        : _findAndAddDynamic(_dynamicSerializers, value.getClass(), provider);
  }

  private boolean isSuppressed(
      Object value, JsonSerializer<Object> writer, SerializerProvider provider) {
    return _suppressableValue != null
        && (MARKER_FOR_EMPTY.equals(_suppressableValue)
            ? writer.isEmpty(provider, value)
            : _suppressableValue.equals(value));
  }

  /** Whether the receiver fills the field with something suitable by itself. */
  final boolean isFilled(Object bean, SerializerProvider provider, Predicate<Object> isSuitable) {
    Object known = filled;
    if ((known != null && isSuitable.test(known)) || provider.getAttribute(TRIAL) != null) {
      return true;
    }
    Object copy = owner.losses().copier().apply(owner.type(), bean);
    Object own = slot.get(copy);
    // A setter may fill any other field differently for each value.
    if (own != null
        && ((slot.isFinal() && slot.parameter() == null) || Likeness.isOpaque(copy, own))) {
      filled = own;
    }
    return isSuitable.test(own);
  }

  /** Writes what a getter computes, if it can. The receiver computes that again. */
  static final class Derived extends FieldWriter {

    private static final long serialVersionUID = 1L;

    Derived(BeanPropertyWriter plain, PropertyName name, Owner owner, boolean mayCarryField) {
      super(plain, name, owner, null);
      check = mayCarryField ? check : Losses.NONE;
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new Derived(this, name, owner, check != Losses.NONE);
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider)
        throws Exception {
      Object value;
      try {
        value = get(bean);
      } catch (InvocationTargetException undefined) {
        if (owner.isGenerated(bean)) {
          // Its getters are all that it has.
          throw undefined;
        }
        return;
      }
      write(bean, value, tokens, provider);
    }
  }

  /** Writes a property of Jackson, and also its field if the getter shows something else. */
  static final class Shown extends FieldWriter {

    private static final long serialVersionUID = 1L;

    /** Writes the field under the name of the property. */
    private final Hidden instead;

    /** Writes the field beside the property. */
    private final Hidden besides;

    /** Whether no code of the receiver needs what the getter shows. */
    private final boolean needsOnlyField;

    /** Whether the field gets what a getter shows unchanged. */
    private final boolean isExact;

    Shown(
        BeanPropertyWriter plain,
        PropertyName name,
        Owner owner,
        Slot slot,
        BeanPropertyWriter field) {
      super(plain, name, owner, slot);
      this.instead = new Hidden(field, name, owner, slot, null, List.of());
      this.besides =
          new Hidden(
              field,
              name.withSimpleName(name.getSimpleName() + Slot.OF_FIELD),
              owner,
              slot,
              null,
              List.of());
      this.needsOnlyField =
          slot.kind() == Kind.DATA
              && (slot.parameter() == null || (slot.holdsBeans() && slot.takesProperty()));
      this.isExact = slot.takesProperty() || slot.holdsBeans();
    }

    private Shown(Shown original, NameTransformer names) {
      super(
          original,
          PropertyName.construct(names.transform(original.getName())),
          original.owner,
          original.slot);
      this.instead = original.instead.rename(names);
      this.besides = original.besides.rename(names);
      this.needsOnlyField = original.needsOnlyField;
      this.isExact = original.isExact;
    }

    @Override
    public BeanPropertyWriter rename(NameTransformer names) {
      return new Shown(this, names);
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider)
        throws Exception {
      // The getter comes first, because it may load the field.
      Object shown = get(bean);
      Object own = owner.isGenerated(bean) ? shown : slot.get(bean);
      if (isExact && (own == shown || (getType().isPrimitive() && shown.equals(own)))) {
        write(bean, shown, tokens, provider);
      } else {
        writeDiffering(bean, shown, own, tokens, provider);
      }
    }

    private void writeDiffering(
        Object bean, Object shown, Object own, JsonGenerator tokens, SerializerProvider provider)
        throws Exception {
      // A setter may refuse the null that its getter hides.
      boolean isFieldEnough = needsOnlyField && (own != null || slot.parameter() == null);
      if (owner.record() != null) {
        int index = owner.record().fields().indexOf(slot.field().getAnnotated());
        write(bean, owner.record().arguments(bean)[index], tokens, provider);
      } else if (isFieldEnough && getType().equals(instead.getType())) {
        write(bean, own, tokens, provider);
      } else if (isExact && !instead.isSorted && Likeness.areAlike(bean, own, shown)) {
        write(bean, shown, tokens, provider);
      } else if (isFieldEnough) {
        instead.write(bean, own, tokens, provider);
      } else {
        write(bean, shown, tokens, provider);
        besides.serializeAsField(bean, tokens, provider);
      }
    }
  }

  /** Writes a field that Jackson does not see. */
  static final class Hidden extends FieldWriter {

    private static final long serialVersionUID = 1L;

    /** Writes the accessor of a generated proxy; null if there is none. */
    private final BeanPropertyWriter accessor;

    /** The getters without a field of their name that have the type of this one. */
    private final transient List<AnnotatedMember> twins;

    /** Whether a trial has shown that a twin fills the field; null before that trial. */
    private transient volatile Boolean isFilledByTwin;

    Hidden(
        BeanPropertyWriter plain,
        PropertyName name,
        Owner owner,
        Slot slot,
        BeanPropertyWriter accessor,
        List<AnnotatedMember> twins) {
      super(plain, name, owner, slot);
      this.accessor = accessor;
      this.twins = twins;
    }

    @Override
    public Hidden rename(NameTransformer names) {
      PropertyName name = PropertyName.construct(names.transform(getName()));
      return new Hidden(
          this, name, owner, slot, accessor == null ? null : accessor.rename(names), twins);
    }

    /** It is accessible already, unless its module is closed. */
    @Override
    public void fixAccess(SerializationConfig config) {}

    /** The shape of an array has no place for it. */
    @Override
    public void serializeAsElement(Object bean, JsonGenerator tokens, SerializerProvider provider) {
      if (slot.parameter() != null) {
        throw new IllegalArgumentException(slot + " has no place in an array: give it a getter");
      }
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider)
        throws Exception {
      if (!owner.isGenerated(bean)) {
        Object value = read(bean);
        if (isSent(bean, value, provider)) {
          write(bean, value, tokens, provider);
        }
      } else if (accessor != null) {
        accessor.serializeAsField(bean, tokens, provider);
      }
    }

    private Object read(Object bean) throws Exception {
      if (slot.kind() == Kind.CLOSED) {
        throw new IllegalArgumentException(
            "%s cannot be read: add \"opens %s;\" to its module, or make the field transient"
                .formatted(slot, slot.field().getDeclaringClass().getPackageName()));
      }
      return get(bean);
    }

    private boolean isSent(Object bean, Object value, SerializerProvider provider) {
      // The receiver would make an empty Optional of null.
      if (value == null ? getType().isReferenceType() : isLeftOut(bean, value)) {
        return false;
      } else if (slot.kind() == Kind.UNSENT || (slot.kind() == Kind.HELPER && !isEmpty(value))) {
        if (!isFilled(bean, provider, own -> isSameHelper(bean, value, own))) {
          throw new IllegalArgumentException(slot + " would stay behind: " + remedy());
        }
        return false;
      }
      return twins.isEmpty() || isEmpty(value) || !isRepeated(bean, value, provider);
    }

    /** Nobody can have replaced the function in a final field. */
    private boolean isSameHelper(Object bean, Object value, Object own) {
      return Likeness.areAlike(bean, value, own)
          || (slot.isFinal()
              && value != null
              && own != null
              && value.getClass() == own.getClass()
              && ValueClasses.isOfJdk(own.getClass())
              && Likeness.isFunction(own));
    }

    /** A plain {@code Object} is a lock. */
    private boolean isLeftOut(Object bean, Object value) {
      return slot.kind() == Kind.HASH
          ? (Integer) value != 0 && (Integer) value == bean.hashCode()
          : !getType().isFinal()
              && (value.getClass() == Object.class || !GeneratedProxies.load(value));
    }

    private boolean isEmpty(Object value) {
      Collection<?> parts = getType().isContainerType() ? Likeness.partsOf(value) : null;
      return parts == null
          ? value == null || (getType().isReferenceType() && Likeness.areAlike(this, value, null))
          : (value instanceof Map<?, ?> map ? map.values() : parts)
              .stream().allMatch(Objects::isNull);
    }

    private String remedy() {
      return slot.kind() == Kind.UNSENT
          ? "the JSON has no place for it. Make it a property whose type can travel, or make it transient"
          : "its type %s cannot travel. Seal that type or declare a concrete one, or make the field transient"
              .formatted(ValueClasses.leaf(getType()).getRawClass().getTypeName());
    }

    private static Object firstBean(Object value) {
      return Losses.contentOf(value)
          .filter(Objects::nonNull)
          .findFirst()
          .map(Hidden::firstBean)
          .orElse(value);
    }

    /** If both carried the same beans, the JSON would double at each level. */
    private boolean isRepeated(Object bean, Object value, SerializerProvider provider) {
      if (Boolean.FALSE.equals(isFilledByTwin)
          || twins.stream()
              .noneMatch(twin -> Likeness.areAlike(bean, value, twin.getValue(bean)))) {
        return false;
      } else if (isFilledByTwin == null && provider.getAttribute(TRIAL) == null) {
        Object copy = owner.losses().copier().apply(owner.type(), bean);
        // A default of the field may be alike too, but is not the object that was read.
        Object own = firstBean(slot.get(copy));
        isFilledByTwin =
            own != null
                && Likeness.areAlike(bean, value, slot.get(copy))
                && twins.stream().anyMatch(twin -> firstBean(twin.getValue(copy)) == own);
      }
      return !Boolean.FALSE.equals(isFilledByTwin);
    }
  }
}
