package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import java.lang.reflect.Modifier;

/**
 * A field that belongs to the state of a value, because the application has not excluded it.
 *
 * @param name its name in the JSON
 * @param getter by which Jackson writes the property of that name; null for a hidden field
 * @param parameter the type that a setter or a constructor takes for that property; null if none
 *     does
 * @param accessor the method of its name, such as {@code cents()}; null if there is none
 */
record Slot(
    AnnotatedField field,
    String name,
    Kind kind,
    AnnotatedMember getter,
    JavaType parameter,
    AnnotatedMethod accessor) {

  /** Follows the name of a property for the value of its field, if the getter shows another. */
  static final String OF_FIELD = "$";

  enum Kind {
    /** It travels. */
    DATA,
    /** It travels unless it only caches the hash code, which may differ between JVMs. */
    HASH,
    /** Its type cannot travel, so it must be null or empty, or be filled by the receiver. */
    HELPER,
    /** The JSON has no place for it, so it must be filled by the receiver. */
    UNSENT,
    /** Its module does not let the library read it. */
    CLOSED
  }

  boolean isHidden() {
    return getter == null;
  }

  boolean isFinal() {
    return Modifier.isFinal(field.getModifiers());
  }

  /** Whether the value that Jackson reads for the property fits the field. */
  boolean takesProperty() {
    return parameter == null || parameter.equals(field.getType());
  }

  /** Whether its values are of the application's classes, and so may be large or nested. */
  boolean holdsBeans() {
    Class<?> leaf = ValueClasses.leaf(field.getType()).getRawClass();
    return !ValueClasses.isOfJdk(leaf) && !leaf.isEnum();
  }

  Object get(Object owner) {
    return field.getValue(owner);
  }

  @Override
  public String toString() {
    return "the field " + field.getName() + " of " + field.getDeclaringClass().getTypeName();
  }
}
