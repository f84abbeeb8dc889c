package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.introspect.POJOPropertyBuilder;
import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Knows which fields make up the state of a class, and which of them Jackson sees. Thread-safe. */
final class Layouts {

  /**
   * The fields of a class, except for those that the application has excluded by an annotation.
   *
   * @param state those that Jackson writes, and the hidden ones with an accessor
   * @param doubtful those that may be caches; a transient one only if {@code equals} may use it
   * @param hasEquals whether the application has defined its {@code equals}
   */
  record Layout(List<Slot> state, List<Slot> doubtful, List<Method> getters, boolean hasEquals) {

    List<Slot> slots() {
      return Stream.concat(state.stream(), doubtful.stream()).toList();
    }

    /** Whether a getter shows something else than the field of its name. */
    boolean isDerived(Method getter) {
      return state.stream().noneMatch(slot -> slot.getter().equals(Optional.of(getter)));
    }
  }

  /**
   * One field.
   *
   * @param isHidden whether Jackson would not write it
   * @param isOpen whether its module lets us read it
   * @param getter the method through which Jackson writes it; for a hidden field, the method that
   *     has its name, such as {@code cents()}
   */
  record Slot(
      Field field, JavaType type, boolean isHidden, boolean isOpen, Optional<Method> getter) {

    boolean isTransient() {
      return isHidden && Modifier.isTransient(field.getModifiers());
    }

    Object read(Object owner) {
      return isOpen ? ValueClasses.call(() -> field.get(owner)) : callGetter(owner);
    }

    Object callGetter(Object owner) {
      return ValueClasses.call(() -> getter.orElseThrow().invoke(owner));
    }
  }

  private final ObjectMapper mapper;
  private final Map<Class<?>, Layout> layouts = new ConcurrentHashMap<>();

  Layouts(ObjectMapper mapper) {
    this.mapper = mapper;
  }

  Layout of(Class<?> type) {
    return layouts.computeIfAbsent(type, this::inspect);
  }

  /** The type of a member that {@code owner} itself declares. */
  JavaType resolve(JavaType owner, Type member) {
    return mapper.getTypeFactory().resolveMemberType(member, owner.getBindings());
  }

  private Layout inspect(Class<?> type) {
    BeanDescription bean = mapper.getSerializationConfig().introspect(mapper.constructType(type));
    List<BeanPropertyDefinition> written =
        bean.findProperties().stream().filter(BeanPropertyDefinition::couldSerialize).toList();
    Set<String> excluded = excludedNames(bean);
    boolean hasEquals = !ValueClasses.isOfJdk(ValueClasses.ownerOfEquals(type));
    Map<Boolean, List<Slot>> byDoubt =
        ValueClasses.fields(type).stream()
            .filter(field -> !excluded.contains(field.getName()) && !isExcluded(field))
            .map(field -> slot(type, field, written))
            .filter(slot -> hasEquals || !slot.isTransient())
            .collect(
                Collectors.partitioningBy(
                    slot -> slot.isTransient() || (slot.isHidden() && slot.getter().isEmpty())));
    return new Layout(
        byDoubt.get(false),
        byDoubt.get(true),
        written.stream().flatMap(property -> getter(property).stream()).toList(),
        hasEquals);
  }

  private Slot slot(Class<?> type, Field field, List<BeanPropertyDefinition> written) {
    Optional<BeanPropertyDefinition> property =
        written.stream().filter(one -> one.getInternalName().equals(field.getName())).findFirst();
    return new Slot(
        field,
        mapper.constructType(field.getGenericType()),
        property.isEmpty(),
        ApplicationTypes.tryOpen(field),
        property.isPresent()
            ? getter(property.get())
            : ValueClasses.method(type, field.getName())
                .filter(method -> method.getReturnType() != void.class));
  }

  private static Optional<Method> getter(BeanPropertyDefinition property) {
    return Optional.ofNullable(property.getGetter())
        .map(getter -> getter.getAnnotated())
        .filter(ApplicationTypes::tryOpen);
  }

  /** Kotlin keeps the result of {@code by lazy} in a field of its own, which is a cache. */
  private static boolean isExcluded(Field field) {
    return field.getType().getName().equals("kotlin.Lazy")
        || field.getType().isAnnotationPresent(JsonIgnoreType.class)
        || field.isAnnotationPresent(JsonIgnore.class)
        || field.isAnnotationPresent(JsonIgnoreProperties.class)
        || field.isAnnotationPresent(JacksonInject.class);
  }

  private Set<String> excludedNames(BeanDescription written) {
    SerializationConfig config = mapper.getSerializationConfig();
    BeanDescription read = mapper.getDeserializationConfig().introspect(written.getType());
    Set<String> names = new HashSet<>();
    for (BeanPropertyDefinition property : read.findProperties()) {
      if (property instanceof POJOPropertyBuilder members
          && members.findAccess() == JsonProperty.Access.WRITE_ONLY) {
        names.add(property.getInternalName());
      }
    }
    names.addAll(read.getIgnoredPropertyNames());
    Optional.ofNullable(config.getDefaultPropertyIgnorals(read.getBeanClass(), read.getClassInfo()))
        .ifPresent(ignored -> names.addAll(ignored.getIgnored()));
    Optional.ofNullable(
            config.getDefaultPropertyInclusions(read.getBeanClass(), read.getClassInfo()))
        .map(included -> included.getIncluded())
        .ifPresent(
            included ->
                ValueClasses.fields(read.getBeanClass()).stream()
                    .map(Field::getName)
                    .filter(name -> !included.contains(name))
                    .forEach(names::add));
    return names;
  }
}
