package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.InnerClassProperty;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import dev.vertxmesh.application.client.typed.Slot.Kind;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Walks through a declared type, and finds the parts of which no value can arrive. It asks Jackson
 * how it would read each part, so that the application's annotations count.
 */
final class TypeCheck {

  /** Begins the path of a part that has another way to travel. */
  private static final String OPTIONAL = "?";

  private static final String UNKNOWN_VARIABLE =
      "its type variable is unknown at run time, so only plain JSON arrives: declare a concrete type, or extend the interface with one";

  private final DeclaredClasses declared;
  private final JavaType root;
  private final Layouts layouts;
  private final DeserializationConfig config;
  private final DeserializationContext reading;
  private final Set<String> visited = new HashSet<>();
  private Optional<String> problem = Optional.empty();
  private boolean hasDataObjects;
  private boolean needsToJson;
  private boolean isHopeless;

  /** Checks {@code type}, and adds the classes that it finds to {@code declared}. */
  TypeCheck(DeclaredClasses declared, Layouts layouts, JavaType type) {
    this.declared = declared;
    this.root = type;
    this.layouts = layouts;
    this.reading = layouts.newReading();
    this.config = reading.getConfig();
    visit(type, "");
  }

  /** The first problem, with its path and its remedy. */
  Optional<String> problem() {
    return problem;
  }

  /** As {@link #problem()}, or else that a type variable has been resolved to {@code Object}. */
  Optional<String> problem(boolean mayHaveVariables) {
    boolean isUnknown = mayHaveVariables && root.toCanonical().contains("java.lang.Object");
    return isUnknown && problem.isEmpty() ? Optional.of(UNKNOWN_VARIABLE) : problem;
  }

  /** Whether the type contains a data object that has two forms. */
  boolean hasDataObjects() {
    return hasDataObjects;
  }

  /** Whether one of them has a field that only {@code toJson()} can carry. */
  boolean needsToJson() {
    return needsToJson;
  }

  /** Whether the type itself is a class of which nothing would arrive. */
  boolean isHopeless() {
    return isHopeless;
  }

  private void visit(JavaType type, String path) {
    declared.add(type.getRawClass());
    if (!visited.add(path.startsWith(OPTIONAL) + type.toCanonical())) {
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
    BeanDescription bean = layouts.describe(type);
    if (type.isMapLikeType() && !ValueClasses.hasJacksonAnnotations(type.getRawClass())) {
      checkKey(type.getKeyType(), path);
    }
    JsonDeserializer<?> reader = reading.findNonContextualValueDeserializer(type);
    if (DataObjectClass.of(bean).isPresent()) {
      hasDataObjects = true;
      if (reader.getDelegatee() instanceof BeanDeserializerBase properties) {
        needsToJson |=
            layouts.of(type).slots().stream()
                .anyMatch(
                    slot ->
                        slot.kind() == Kind.CLOSED
                            || (slot.isHidden() && slot.kind() == Kind.HELPER && !slot.isFinal()));
        visitBean(properties, bean, OPTIONAL);
      }
    } else if (reader instanceof AbstractDeserializer) {
      report(path, type, "is abstract: seal it, or declare a concrete class");
    } else if (reader instanceof UnsupportedTypeDeserializer) {
      report(path, type, "is not supported: convert it to a type of java.time, or to text");
    } else if (reader instanceof BeanDeserializerBase properties) {
      visitBean(properties, bean, path);
    } else if (type.getContentType() != null
        && bean.getClassInfo().getAnnotation(JsonDeserialize.class) == null) {
      visit(type.getContentType(), type.isReferenceType() ? path : path + "/*");
    }
  }

  private void visitBean(BeanDeserializerBase reader, BeanDescription bean, String path) {
    JavaType type = bean.getType();
    ValueInstantiator creator = reader.getValueInstantiator();
    if (creator.canCreateUsingDelegate()
        || bean.findJsonValueAccessor() != null
        || bean.getClassAnnotations().has(JsonSerialize.class)) {
      return;
    }
    boolean hasCreator =
        creator.canCreateUsingDefault()
            || creator.canCreateFromObjectWith()
            || layouts.of(type).bareConstructor().isPresent();
    if (!hasCreator || layouts.losesAllState(type)) {
      isHopeless |= type.equals(root) && path.isEmpty();
      report(
          path,
          type,
          hasCreator
              ? "would arrive empty, because none of its fields can travel: send its data in a record"
              : "cannot be created: make it a record, add a constructor without parameters, or name the parameters of its constructor like its fields and compile with -parameters");
      return;
    }
    for (BeanPropertyDefinition written : bean.findProperties()) {
      SettableBeanProperty property = reader.findProperty(written.getName());
      if (property != null && written.couldSerialize()) {
        visitProperty(property, path + "/" + property.getName());
      }
    }
    for (Slot slot : layouts.of(type).slots()) {
      if (slot.kind() == Kind.DATA) {
        visit(slot.field().getType(), slot.isHidden() ? path + "/" + slot.name() : OPTIONAL);
      }
    }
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
  private void checkKey(JavaType key, String path) throws JsonMappingException {
    if (!ValueClasses.hasOwnText(key.getRawClass())
        || key.hasRawClass(Class.class)
        || key.getRawClass().getSuperclass() == Date.class
        || reading.findKeyDeserializer(key, null) == null) {
      report(
          path,
          key,
          "cannot be the key of a map: use a String, or give it a constructor that takes its toString()");
    }
  }

  private void report(String path, JavaType type, String reason) {
    if (!path.startsWith(OPTIONAL) && problem.isEmpty()) {
      String where = path.isEmpty() ? "" : "at " + path + ": ";
      problem = Optional.of(where + type.getRawClass().getTypeName() + " " + reason);
    }
  }
}
