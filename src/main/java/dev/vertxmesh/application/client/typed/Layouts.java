package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonMerge;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.AnnotationIntrospector.ReferenceProperty;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import dev.vertxmesh.application.client.typed.Slot.Kind;
import dev.vertxmesh.platform.ApplicationTypes;
import java.lang.annotation.Annotation;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Decides once for each class which fields are its state, and how each travels. Thread-safe. */
final class Layouts {

  /**
   * The state of a class.
   *
   * @param type the class, or the one that a generated proxy stands for
   * @param derived the properties that only have a getter, and so carry no state
   * @param isComplete whether all its fields travel, so that none depends on its own code
   */
  record Layout(JavaType type, List<Slot> slots, Set<String> derived, boolean isComplete) {

    /** Creates an instance without running any of its code, if that loses nothing. */
    Optional<Constructor<?>> bareConstructor() {
      return isComplete
          ? ApplicationTypes.bareConstructor(type.getRawClass(), Object.class)
          : Optional.empty();
    }
  }

  /** The annotations by which the application decides how a property is converted. */
  private static final List<Class<? extends Annotation>> CONVERSIONS =
      List.of(
          JsonSerialize.class,
          JsonDeserialize.class,
          JsonFormat.class,
          JsonTypeInfo.class,
          JsonIdentityInfo.class,
          JsonRawValue.class,
          JsonUnwrapped.class,
          JsonMerge.class,
          JsonSetter.class);

  private final ObjectMapper mapper;
  private final SerializationConfig config;
  private final AnnotationIntrospector annotations;
  private final Map<JavaType, Layout> layouts = new ConcurrentHashMap<>();

  /** The mapper must not have the modules that ask this class. */
  Layouts(ObjectMapper mapper) {
    this.mapper = mapper;
    this.config = mapper.getSerializationConfig();
    this.annotations = config.getAnnotationIntrospector();
  }

  Layout of(JavaType type) {
    return GeneratedProxies.isGenerated(type.getRawClass())
        ? of(type.getSuperClass())
        : layouts.computeIfAbsent(type, key -> new Inspection(key).layout());
  }

  /** The type of a member that {@code owner} itself declares. */
  JavaType resolve(JavaType owner, Type member) {
    return mapper.getTypeFactory().resolveMemberType(member, owner.getBindings());
  }

  BeanDescription describe(JavaType type) {
    return config.introspect(type);
  }

  DeserializationContext newReading() {
    return ((DefaultDeserializationContext) mapper.getDeserializationContext())
        .createDummyInstance(mapper.getDeserializationConfig());
  }

  static boolean hasOwnConversion(AnnotatedMember property) {
    return CONVERSIONS.stream().anyMatch(property::hasAnnotation);
  }

  /** Matches the fields of one class with the properties that Jackson has found in it. */
  private final class Inspection {

    private final JavaType type;
    private final BeanDescription bean;
    private final List<BeanPropertyDefinition> shown;

    /** Null unless Jackson builds a value from its properties. */
    private final BeanDeserializerBase reader;

    private final Set<String> names = new HashSet<>();

    Inspection(JavaType type) {
      this.type = type;
      this.bean = describe(type);
      this.shown =
          bean.findProperties().stream().filter(BeanPropertyDefinition::couldSerialize).toList();
      JsonDeserializer<?> found = readerOf(type);
      this.reader =
          (DataObjectClass.of(bean).isPresent() && found != null ? found.getDelegatee() : found)
                      instanceof BeanDeserializerBase properties
                  && !properties.getValueInstantiator().canCreateUsingDelegate()
              ? properties
              : null;
      shown.forEach(property -> names.add(property.getName()));
      Optional.ofNullable(bean.getObjectIdInfo())
          .ifPresent(id -> names.add(id.getPropertyName().getSimpleName()));
    }

    Layout layout() {
      Class<?> raw = type.getRawClass();
      boolean selectsFields =
          bean.getClassAnnotations().has(JsonAutoDetect.class)
              || bean.getClassAnnotations().has(JsonFormat.class);
      List<Slot> slots = new ArrayList<>();
      for (AnnotatedField field : fieldsOf(type)) {
        boolean isShadowed = ValueClasses.isShadowed(raw, field.getAnnotated());
        Optional<BeanPropertyDefinition> property =
            shown.stream().filter(one -> !isShadowed && isOf(one, field)).findFirst();
        if (!isExcluded(bean, field) && !isMetadata(field)) {
          property
              .map(one -> shown(field, one))
              .orElseGet(() -> hidden(field, isShadowed))
              .filter(slot -> !selectsFields || !slot.isHidden() || slot.parameter() != null)
              .ifPresent(slots::add);
        }
      }
      long data = slots.stream().filter(slot -> slot.kind() == Kind.DATA).count();
      boolean isComplete =
          reader != null
              && !type.isAbstract()
              && ValueClasses.jdkSuperclass(raw) == Object.class
              && data == ValueClasses.allFields(raw).size();
      Set<String> derived =
          shown.stream()
              .filter(this::isDerived)
              .map(BeanPropertyDefinition::getName)
              .collect(Collectors.toSet());
      return new Layout(type, List.copyOf(slots), derived, isComplete);
    }

    private boolean isDerived(BeanPropertyDefinition property) {
      if (reader == null || property.hasField() || bean.findAnySetterAccessor() != null) {
        return false;
      }
      SettableBeanProperty setter = reader.findProperty(property.getName());
      return setter == null || property.getAccessor().equals(setter.getMember());
    }

    private static boolean isOf(BeanPropertyDefinition property, AnnotatedField field) {
      return property.hasField()
          ? property.getField().equals(field)
          : property.getInternalName().equals(field.getName());
    }

    /** Whether Jackson itself writes its name, or what it holds. */
    private boolean isMetadata(AnnotatedField field) {
      JsonTypeInfo typed = bean.getClassAnnotations().get(JsonTypeInfo.class);
      return (typed != null
              && typed.property().equals(field.getName())
              && !names.contains(field.getName()))
          || (bean.findAnySetterAccessor() != null && field.getType().isMapLikeType());
    }

    private Optional<Slot> shown(AnnotatedField field, BeanPropertyDefinition property) {
      SettableBeanProperty setter = reader == null ? null : reader.findProperty(property.getName());
      // The id of @JsonIdentityInfo has no member.
      if (setter == null
          || setter.getMember() == null
          || hasOwnConversion(property.getAccessor())
          || !open(field)) {
        return Optional.empty();
      }
      ApplicationTypes.tryOpen((AccessibleObject) property.getAccessor().getMember());
      JavaType parameter = setter.getMember().equals(field) ? null : setter.getType();
      return Optional.of(
          new Slot(
              field,
              property.getName(),
              kindOf(field),
              property.getAccessor(),
              parameter,
              accessor(field)));
    }

    private Optional<Slot> hidden(AnnotatedField field, boolean isShadowed) {
      SettableBeanProperty needed = isShadowed ? null : parameterOf(field);
      if (needed != null && needed.getType().equals(field.getType()) && open(field)) {
        Kind kind = bean.findPOJOBuilder() == null ? Kind.DATA : Kind.UNSENT;
        return Optional.of(
            new Slot(field, needed.getName(), kind, null, needed.getType(), accessor(field)));
      }
      boolean isTaken = isShadowed || needed != null || names.contains(field.getName());
      String name =
          isTaken ? field.getDeclaringClass().getName() + "." + field.getName() : field.getName();
      AnnotatedMethod accessor = isTaken ? null : accessor(field);
      boolean isHash =
          accessor == null
              && field.getRawType() == int.class
              && name.matches("(?i)(cached)?hash(code)?");
      Kind kind = !open(field) ? Kind.CLOSED : kindOf(field);
      if (isHash) {
        return Optional.of(new Slot(field, name, Kind.HASH, null, null, null))
            .filter(slot -> kind == Kind.DATA);
      }
      // A conversion of the application's own decides what it needs.
      return Optional.of(new Slot(field, name, kind, null, null, accessor))
          .filter(slot -> !type.isRecordType() && (reader != null || kind == Kind.DATA));
    }

    private SettableBeanProperty parameterOf(AnnotatedField field) {
      Iterator<SettableBeanProperty> all =
          reader == null ? List.<SettableBeanProperty>of().iterator() : reader.creatorProperties();
      while (all.hasNext()) {
        SettableBeanProperty one = all.next();
        if (!names.contains(one.getName())
            && (one.getName().equals(field.getName())
                || field.getName().equals(annotations.findImplicitPropertyName(one.getMember())))) {
          return one;
        }
      }
      return null;
    }

    private Kind kindOf(AnnotatedField field) {
      boolean cannotBeEmpty =
          field.getType().getContentType() != null && readerOf(field.getType()) == null;
      if (cannotBeEmpty || bean.findAnySetterAccessor() != null || bean.findPOJOBuilder() != null) {
        return Kind.UNSENT;
      }
      return holdsData(field.getType(), field.getDeclaringClass(), new HashSet<>())
          ? Kind.DATA
          : Kind.HELPER;
    }

    /** A method that is less visible than its class is internal to it. */
    private AnnotatedMethod accessor(AnnotatedField field) {
      AnnotatedMethod method = bean.findMethod(field.getName(), null);
      Class<?> result = method == null ? void.class : method.getRawType();
      if (result == void.class
          || (result != Optional.class && !ValueClasses.isRelated(result, field.getRawType()))) {
        return null;
      }
      boolean isVisible =
          Modifier.isPublic(method.getDeclaringClass().getModifiers())
              ? method.isPublic()
              : !Modifier.isPrivate(method.getModifiers());
      return isVisible ? method : null;
    }
  }

  /** The fields of a class in Jackson's order, also those that a subclass shadows. */
  List<AnnotatedField> fieldsOf(JavaType type) {
    if (type == null || ValueClasses.isOfJdk(type.getRawClass())) {
      return List.of();
    }
    Stream<AnnotatedField> own =
        stream(describe(type).getClassInfo().fields())
            .filter(field -> field.getDeclaringClass() == type.getRawClass());
    return Stream.concat(fieldsOf(type.getSuperClass()).stream(), own).toList();
  }

  private static <T> Stream<T> stream(Iterable<T> members) {
    return StreamSupport.stream(members.spliterator(), false);
  }

  private static boolean open(AnnotatedField field) {
    Class<?> owner = field.getDeclaringClass();
    return owner.getModule().isOpen(owner.getPackageName(), ObjectMapper.class.getModule())
        && ApplicationTypes.tryOpen(field.getAnnotated());
  }

  boolean isExcluded(JavaType owner, Field field) {
    BeanDescription bean = describe(owner);
    return ValueClasses.isTransient(field)
        || fieldsOf(owner).stream()
            .anyMatch(one -> one.getAnnotated().equals(field) && isExcluded(bean, one));
  }

  /** Whether a field never travels, because of its declaration or of Jackson's annotations. */
  private boolean isExcluded(BeanDescription bean, AnnotatedField field) {
    JsonIgnoreProperties.Value ignored =
        config.getDefaultPropertyIgnorals(bean.getBeanClass(), bean.getClassInfo());
    Set<String> included =
        config.getDefaultPropertyInclusions(bean.getBeanClass(), bean.getClassInfo()).getIncluded();
    Pattern methods = Pattern.compile("(?i)(get|is|set)?" + Pattern.quote(field.getName()));
    return ValueClasses.isTransient(field.getAnnotated())
        || (ignored != null && ignored.getIgnored().contains(field.getName()))
        || (included != null && !included.contains(field.getName()))
        || Boolean.TRUE.equals(
            annotations.isIgnorableType(
                config.introspectClassAnnotations(field.getType()).getClassInfo()))
        || isIgnored(field)
        || stream(bean.getClassInfo().memberMethods())
            .anyMatch(method -> methods.matcher(method.getName()).matches() && isIgnored(method))
        || bean.getConstructors().stream()
            .flatMap(
                maker ->
                    Stream.iterate(0, at -> at < maker.getParameterCount(), at -> at + 1)
                        .map(maker::getParameter))
            .anyMatch(
                parameter ->
                    field.getName().equals(annotations.findImplicitPropertyName(parameter))
                        && isIgnored(parameter));
  }

  private boolean isIgnored(AnnotatedMember member) {
    ReferenceProperty reference = annotations.findReferenceType(member);
    return annotations.hasIgnoreMarker(member)
        || annotations.findPropertyAccess(member) == JsonProperty.Access.WRITE_ONLY
        || annotations.findInjectableValue(member) != null
        || (reference != null && reference.isBackReference());
  }

  /** Tells data from a helper. A class of another library is data only if all its fields are. */
  boolean holdsData(JavaType type, Class<?> owner, Set<Class<?>> seen) {
    JavaType leaf = ValueClasses.leaf(type);
    Class<?> raw = leaf.getRawClass();
    JsonDeserializer<?> reader = readerOf(type) == null ? null : readerOf(leaf);
    if (reader != null && hasSubtypes(leaf)) {
      return true;
    } else if (!(reader instanceof BeanDeserializerBase bean)) {
      return reader != null
          && raw != Class.class
          && !(reader instanceof AbstractDeserializer)
          && !(reader instanceof UnsupportedTypeDeserializer);
    } else if (!bean.getValueInstantiator().canInstantiate() || hasClosedState(raw)) {
      return false;
    }
    if (ValueClasses.isOfSameProject(raw, owner) || raw.isRecord() || !seen.add(raw)) {
      return true;
    }
    BeanDescription library = describe(leaf);
    return fieldsOf(leaf).stream()
        .allMatch(field -> isExcluded(library, field) || holdsData(field.getType(), owner, seen));
  }

  private boolean hasSubtypes(JavaType type) {
    return annotations.findTypeResolver(
            config, config.introspectClassAnnotations(type).getClassInfo(), type)
        != null;
  }

  /** Whether it is a class of the JDK, such as {@code BitSet}, none of whose state would arrive. */
  boolean losesAllState(JavaType type) {
    return hasClosedState(type.getRawClass())
        && readerOf(type) instanceof BeanDeserializerBase bean
        && bean.getPropertyCount() == 0
        && !bean.getValueInstantiator().canCreateUsingDelegate();
  }

  private static boolean hasClosedState(Class<?> type) {
    return ValueClasses.isOfJdk(type)
        && !ValueClasses.isLock(type)
        && ValueClasses.hierarchy(type)
            .takeWhile(owner -> owner == type || !Modifier.isPublic(owner.getModifiers()))
            .flatMap(owner -> Arrays.stream(owner.getDeclaredFields()))
            .anyMatch(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.PUBLIC)) == 0);
  }

  /** Null if Jackson cannot read the type. */
  private JsonDeserializer<?> readerOf(JavaType type) {
    try {
      return newReading().findContextualValueDeserializer(type, null);
    } catch (JsonMappingException | RuntimeException | LinkageError unreadable) {
      return null;
    }
  }
}
