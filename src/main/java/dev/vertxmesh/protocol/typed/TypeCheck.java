package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.InnerClassProperty;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.ser.PropertyWriter;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Walks through a declared type, and finds the parts of which no value can arrive. It asks Jackson
 * how it would read each part, so that the application's annotations count.
 */
final class TypeCheck {

  private final DeclaredClasses declared;
  private final Layouts layouts;
  private final DeserializationConfig config;
  private final DeserializationContext reading;
  private final SerializerProvider writing;
  private final Set<String> visited = new HashSet<>();
  private final List<String> problems = new ArrayList<>();
  private boolean hasDataObjects;

  /** Checks {@code type}, and adds the classes that it finds to {@code declared}. */
  TypeCheck(ObjectMapper mapper, DeclaredClasses declared, Layouts layouts, JavaType type) {
    this.declared = declared;
    this.layouts = layouts;
    this.config = mapper.getDeserializationConfig();
    this.reading =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(config);
    this.writing = mapper.getSerializerProviderInstance();
    visit(type, "");
  }

  /** The first problem, with its path and its remedy. */
  Optional<String> problem() {
    return problems.stream().findFirst();
  }

  /** Whether the type contains a data object that has two forms. */
  boolean hasDataObjects() {
    return hasDataObjects;
  }

  private void visit(JavaType type, String path) {
    declared.add(type.getRawClass());
    if (!visited.add(type.toCanonical())) {
      return;
    }
    try {
      TypeDeserializer names = reading.getFactory().findTypeDeserializer(config, type);
      if (names != null) {
        visitSubtypes(type, null, names, path);
      }
      if (names == null || !type.isAbstract()) {
        visitClass(type, path);
      }
    } catch (JsonMappingException refused) {
      report(path, type, "cannot be converted: " + refused.getOriginalMessage());
    } catch (IllegalArgumentException | LinkageError refused) {
      report(path, type, "cannot be converted: " + refused);
    }
  }

  private void visitSubtypes(
      JavaType base, AnnotatedMember property, TypeDeserializer names, String path) {
    List<Class<?>> subtypes =
        config
            .getSubtypeResolver()
            .collectAndResolveSubtypesByClass(config, property, base)
            .stream()
            .<Class<?>>map(NamedType::getType)
            .filter(type -> type != base.getRawClass() && base.isTypeOrSuperTypeOf(type))
            .toList();
    subtypes.forEach(
        type -> visit(config.getTypeFactory().constructSpecializedType(base, type), path));
    boolean isByClass =
        names.getTypeIdResolver() != null
            && Set.of(JsonTypeInfo.Id.CLASS, JsonTypeInfo.Id.MINIMAL_CLASS)
                .contains(names.getTypeIdResolver().getMechanism());
    if (subtypes.isEmpty() && base.isAbstract() && isByClass) {
      report(path, base, "does not name its subtypes: seal it, or list them in @JsonSubTypes");
    }
  }

  private void visitClass(JavaType type, String path) throws JsonMappingException {
    if (type.hasRawClass(Class.class) || type.isTypeOrSubTypeOf(JavaType.class)) {
      report(path, type, "would let a sender load classes: declare an enum or a sealed type");
      return;
    }
    BeanDescription bean = writing.getConfig().introspect(type);
    if (type.isMapLikeType() && !ValueClasses.hasJacksonAnnotations(type.getRawClass())) {
      checkKey(type.getKeyType(), path);
    }
    JsonDeserializer<?> reader = reading.findNonContextualValueDeserializer(type);
    JsonSerializer<?> writer = writing.findValueSerializer(type);
    if (DataObjectClass.of(bean).isPresent()) {
      hasDataObjects = true;
      visitWithoutProblems(reader.getDelegatee(), writer, type, path);
    } else if (reader instanceof AbstractDeserializer) {
      report(path, type, "is abstract: seal it, or declare a concrete class");
    } else if (reader instanceof UnsupportedTypeDeserializer) {
      report(path, type, "is not supported: convert it to a type of java.time, or to text");
    } else if (reader instanceof BeanDeserializerBase properties) {
      visitBean(properties, writer, type, path);
    } else if (type.getContentType() != null
        && bean.getClassInfo().getAnnotation(JsonDeserialize.class) == null) {
      visit(type.getContentType(), type.isReferenceType() ? path : path + "/*");
    }
  }

  /** What a data object cannot send as a bean, it sends with {@code toJson()}. */
  private void visitWithoutProblems(
      JsonDeserializer<?> reader, JsonSerializer<?> writer, JavaType type, String path) {
    if (reader instanceof BeanDeserializerBase properties) {
      int before = problems.size();
      Set<String> known = Set.copyOf(visited);
      visitBean(properties, writer, type, path);
      problems.subList(before, problems.size()).clear();
      visited.retainAll(known);
    }
  }

  private void visitBean(
      BeanDeserializerBase reader, JsonSerializer<?> writer, JavaType type, String path) {
    ValueInstantiator creator = reader.getValueInstantiator();
    if (!(writer instanceof BeanSerializerBase bean) || creator.canCreateUsingDelegate()) {
      return;
    } else if (!creator.canCreateUsingDefault() && !creator.canCreateFromObjectWith()) {
      report(
          path,
          type,
          "cannot be created: make it a record, add a constructor without parameters, or name the parameters of its constructor like its fields and compile with -parameters");
      return;
    }
    List<Layouts.Slot> slots = layouts.of(type.getRawClass()).slots();
    boolean hasProperties = slots.stream().anyMatch(slot -> !slot.isHidden());
    for (Iterator<PropertyWriter> written = bean.properties(); written.hasNext(); ) {
      SettableBeanProperty property = reader.findProperty(written.next().getName());
      if (property != null
          && slots.stream().noneMatch(slot -> mayBeCache(slot, property, hasProperties))) {
        visitProperty(property, path + "/" + property.getName());
      }
    }
  }

  /**
   * A hidden field is certainly state only if it has an accessor, and nothing to derive it from.
   */
  private static boolean mayBeCache(
      Layouts.Slot slot, SettableBeanProperty property, boolean hasProperties) {
    return slot.isHidden()
        && slot.field().getName().equals(property.getName())
        && (hasProperties || slot.getter().isEmpty());
  }

  private void visitProperty(SettableBeanProperty property, String path) {
    JavaType type = property.getType();
    JavaType content = type.getContentType();
    if (property.hasValueTypeDeserializer()) {
      declared.add(type.getRawClass());
      visitSubtypes(type, property.getMember(), property.getValueTypeDeserializer(), path);
    } else if (content != null && content.getTypeHandler() instanceof TypeDeserializer names) {
      declared.add(content.getRawClass());
      visitSubtypes(content, property.getMember(), names, path + "/*");
    } else if (property.getAnnotation(JsonDeserialize.class) == null
        && property.getAnnotation(JsonSerialize.class) == null
        && !(property instanceof InnerClassProperty)) {
      visit(type, path);
    }
  }

  /** A key travels as its {@code toString()}, from which a constructor or a factory rebuilds it. */
  private void checkKey(JavaType key, String path) {
    Class<?> type = key.getRawClass();
    boolean isReadable;
    try {
      isReadable = reading.findKeyDeserializer(key, null) != null && type != Class.class;
    } catch (JsonMappingException none) {
      isReadable = false;
    }
    if (!isReadable || !(ValueClasses.isOfJdk(type) || hasOwnText(type))) {
      report(
          path,
          key,
          "cannot be the key of a map: use a String, or give it a constructor that takes its toString()");
    }
  }

  /** The {@code toString()} that the compiler generates for a record is final. */
  private static boolean hasOwnText(Class<?> type) {
    Optional<Method> text = ValueClasses.method(type, "toString");
    return ValueClasses.hasJacksonAnnotations(type)
        || text.filter(method -> method.getDeclaringClass() != Object.class)
            .filter(method -> !(type.isRecord() && Modifier.isFinal(method.getModifiers())))
            .isPresent();
  }

  private void report(String path, JavaType type, String problem) {
    problems.add(
        (path.isEmpty() ? "" : "at " + path + ": ")
            + type.getRawClass().getTypeName()
            + " "
            + problem);
  }
}
