package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.StreamSupport;

/** Decides once for each class which fields travel besides Jackson's properties. Thread-safe. */
final class Layouts {

  /**
   * A field that Jackson does not write, and that the application has not excluded.
   *
   * @param accessor the method of its name, such as {@code cents()}; without one it is hidden
   * @param holdsData false for a helper such as a mapper or a supplier, which stays behind
   * @param isVital whether it is such a helper in a class without other state. It then fails the
   *     call unless it is null or empty
   */
  record Slot(
      AnnotatedField field,
      Optional<AnnotatedMethod> accessor,
      boolean holdsData,
      boolean isVital) {

    /** A collection of helpers travels to a proxy while it is empty. */
    boolean travelsTo(Peer peer) {
      boolean isCollection = field.getType().getContentType() != null && isOpen(field);
      return peer == Peer.PROXY
          ? holdsData || isCollection || isVital
          : holdsData && accessor.isPresent();
    }

    /** Whether it stays behind, although no constructor may restore it. */
    boolean isLost() {
      return !holdsData && !Modifier.isFinal(field.getModifiers());
    }

    private Slot asOnlyState() {
      return new Slot(field, accessor, holdsData, isLost() && isOpen(field));
    }
  }

  private final ObjectMapper mapper;
  private final Map<JavaType, List<Slot>> slots = new ConcurrentHashMap<>();

  /** The mapper must not have {@link HiddenFields}, which asks this class. */
  Layouts(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  List<Slot> of(JavaType type) {
    return slots.computeIfAbsent(type, this::inspect);
  }

  /** The type of a member that {@code owner} itself declares. */
  JavaType resolve(JavaType owner, Type member) {
    return mapper.getTypeFactory().resolveMemberType(member, owner.getBindings());
  }

  BeanDescription describe(JavaType type) {
    return mapper.getSerializationConfig().introspect(type);
  }

  DeserializationContext newReading() {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createDummyInstance(mapper.getDeserializationConfig());
  }

  private List<Slot> inspect(JavaType type) {
    BeanDescription bean = describe(type);
    if (ValueClasses.isOfJdk(type.getRawClass())
        || type.isRecordType()
        || bean.getClassAnnotations().has(JsonAutoDetect.class)
        || bean.getClassAnnotations().has(JsonFormat.class)
        || bean.findAnySetterAccessor() != null) {
      return List.of();
    }
    List<Field> own = ValueClasses.fields(type.getRawClass());
    Set<String> taken = takenNames(bean);
    List<Slot> found =
        StreamSupport.stream(bean.getClassInfo().fields().spliterator(), false)
            .filter(field -> own.contains(field.getAnnotated()) && !taken.contains(field.getName()))
            .filter(field -> !isExcluded(bean, field.getAnnotated()))
            .map(one -> new Slot(one, accessor(bean, one), isOpen(one) && holdsData(one), false))
            .filter(slot -> slot.accessor().isPresent() || !isCachedHash(slot.field()))
            .toList();
    return losesAllState(type, found) ? found.stream().map(Slot::asOnlyState).toList() : found;
  }

  /** A hash code may depend on identities, such as that of an enum, which differ between JVMs. */
  private static boolean isCachedHash(AnnotatedField field) {
    return field.getRawType() == int.class && field.getName().matches("(?i)(cached)?hash(code)?");
  }

  /** The fields that Jackson writes, and the other names in their JSON. */
  private static Set<String> takenNames(BeanDescription bean) {
    Set<String> names = new HashSet<>();
    for (BeanPropertyDefinition property : bean.findProperties()) {
      if (property.couldSerialize()) {
        names.addAll(List.of(property.getName(), property.getInternalName()));
      }
    }
    Optional.ofNullable(bean.getClassAnnotations().get(JsonTypeInfo.class))
        .ifPresent(typed -> names.add(typed.property()));
    Optional.ofNullable(bean.getObjectIdInfo())
        .ifPresent(id -> names.add(id.getPropertyName().getSimpleName()));
    return names;
  }

  /** Whether a field is excluded by its own declaration, or by a list on its class. */
  boolean isExcluded(BeanDescription bean, Field field) {
    SerializationConfig config = mapper.getSerializationConfig();
    Class<?> type = bean.getBeanClass();
    JsonIgnoreProperties.Value ignored =
        config.getDefaultPropertyIgnorals(type, bean.getClassInfo());
    Set<String> included =
        config.getDefaultPropertyInclusions(type, bean.getClassInfo()).getIncluded();
    return ValueClasses.isExcluded(type, field)
        || (ignored != null && ignored.getIgnored().contains(field.getName()))
        || (included != null && !included.contains(field.getName()));
  }

  /**
   * A method that is less visible than its class is internal to it. One such as {@code isPaid()}
   * already is the getter of another property.
   */
  private static Optional<AnnotatedMethod> accessor(BeanDescription bean, AnnotatedField field) {
    AnnotatedMethod method = bean.findMethod(field.getName(), null);
    Class<?> shown = method == null ? void.class : method.getRawType();
    boolean isAccessor =
        shown != void.class
            && isVisible(method)
            && (shown == Optional.class || ValueClasses.isRelated(shown, field.getRawType()))
            && bean.findProperties().stream().noneMatch(one -> method.equals(one.getGetter()));
    return isAccessor ? Optional.of(method) : Optional.empty();
  }

  private static boolean isVisible(AnnotatedMethod method) {
    return Modifier.isPublic(method.getDeclaringClass().getModifiers())
        ? method.isPublic()
        : !Modifier.isPrivate(method.getModifiers());
  }

  private static boolean isOpen(AnnotatedField field) {
    Class<?> owner = field.getDeclaringClass();
    return owner.getModule().isOpen(owner.getPackageName(), ObjectMapper.class.getModule());
  }

  private boolean holdsData(AnnotatedField field) {
    return holdsData(field.getType(), field.getDeclaringClass(), new HashSet<>());
  }

  /** Tells data from a helper. A class of another library is data only if all its fields are. */
  boolean holdsData(JavaType type, Class<?> owner, Set<Class<?>> seen) {
    JavaType leaf = ValueClasses.leaf(type);
    Class<?> raw = leaf.getRawClass();
    JsonDeserializer<?> reader = readerOf(type) == null ? null : readerOf(leaf);
    if (!(reader instanceof BeanDeserializerBase bean)) {
      return reader != null
          && raw != Class.class
          && !(reader instanceof AbstractDeserializer)
          && !(reader instanceof UnsupportedTypeDeserializer);
    } else if (!bean.getValueInstantiator().canInstantiate() || hasClosedState(raw)) {
      return false;
    }
    return raw.getProtectionDomain() == owner.getProtectionDomain()
        || raw.isRecord()
        || !seen.add(raw)
        || ValueClasses.fields(raw).stream()
            .filter(field -> !ValueClasses.isExcluded(raw, field))
            .allMatch(field -> holdsData(resolve(leaf, field.getGenericType()), owner, seen));
  }

  /** Whether a class has state, none of which would arrive. */
  boolean losesAllState(JavaType type) {
    return losesAllState(type, of(type));
  }

  /** Whether it loses all state, and no field can show that an object has none. */
  boolean isAlwaysRefused(JavaType type) {
    return losesAllState(type) && of(type).stream().noneMatch(Slot::isVital);
  }

  private boolean losesAllState(JavaType type, List<Slot> own) {
    return own.stream().noneMatch(Slot::holdsData)
        && (own.stream().anyMatch(Slot::isLost) || hasClosedState(type.getRawClass()))
        && readerOf(type) instanceof BeanDeserializerBase bean
        && bean.getPropertyCount() == 0
        && !bean.getValueInstantiator().canCreateUsingDelegate();
  }

  private static boolean hasClosedState(Class<?> type) {
    return ValueClasses.isOfJdk(type)
        && !ValueClasses.isLock(type)
        && Arrays.stream(type.getDeclaredFields())
            .anyMatch(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.PUBLIC)) == 0);
  }

  /** Null if Jackson cannot read the type. */
  private JsonDeserializer<?> readerOf(JavaType type) {
    try {
      return newReading().findRootValueDeserializer(type);
    } catch (JsonMappingException | RuntimeException | LinkageError unreadable) {
      return null;
    }
  }
}
