package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedConstructor;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.util.ClassUtil;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Supplies the annotations that Jackson would need for a {@link PrimaryConstructor} and for a
 * sealed type. The application's own annotations take precedence.
 */
final class ImplicitAnnotations extends NopAnnotationIntrospector {

  private static final long serialVersionUID = 1L;

  private final transient Map<Class<?>, Optional<PrimaryConstructor>> constructors =
      new ConcurrentHashMap<>();

  private final Peer peer;

  ImplicitAnnotations(Peer peer) {
    this.peer = peer;
  }

  private Optional<PrimaryConstructor> primary(AnnotatedMember member) {
    return constructors.computeIfAbsent(member.getDeclaringClass(), PrimaryConstructor::of);
  }

  @Override
  public JsonCreator.Mode findCreatorAnnotation(MapperConfig<?> config, Annotated member) {
    return member instanceof AnnotatedConstructor constructor && isPrimary(constructor)
        ? JsonCreator.Mode.PROPERTIES
        : null;
  }

  private boolean isPrimary(AnnotatedMember member) {
    return primary(member).filter(one -> one.constructor().equals(member.getMember())).isPresent();
  }

  @Override
  public String findImplicitPropertyName(AnnotatedMember member) {
    List<String> names = primary(member).map(PrimaryConstructor::names).orElse(List.of());
    if (member instanceof AnnotatedParameter parameter) {
      return isPrimary(parameter.getOwner()) ? names.get(parameter.getIndex()) : null;
    }
    // Jackson would derive "paid" from isPaid(), and "xpos" from getXPos(). A subclass may be a
    // bean, and needs those names.
    if (!Modifier.isFinal(member.getDeclaringClass().getModifiers())) {
      return null;
    }
    return names.stream()
        .filter(name -> member instanceof AnnotatedMethod method && isGetter(method, name))
        .findFirst()
        .orElse(null);
  }

  /** For a JSON caller, an accessor such as {@code cents()} does not become a getter. */
  private boolean isGetter(AnnotatedMethod method, String property) {
    String name = KotlinClasses.sourceName(method.getName());
    return method.getParameterCount() == 0
        && ((name.equals(property) && (peer == Peer.PROXY || name.matches("is[^a-z].*")))
            || name.equalsIgnoreCase("get" + property));
  }

  /** The parameter for a transient field gets no value. Kotlin might refuse null for it. */
  @Override
  public boolean hasIgnoreMarker(AnnotatedMember member) {
    return member instanceof AnnotatedField field
        && field.isTransient()
        && isNeeded(field)
        && !KotlinClasses.isKotlin(field.getDeclaringClass());
  }

  private boolean isNeeded(AnnotatedField field) {
    return primary(field).filter(one -> one.fields().contains(field.getAnnotated())).isPresent();
  }

  @Override
  public JavaType refineDeserializationType(
      MapperConfig<?> config, Annotated member, JavaType type) {
    return member instanceof AnnotatedField ? typeOf(config, (AnnotatedMember) member, type) : type;
  }

  /**
   * Lombok keeps the value of a lazy getter in an {@code AtomicReference<Object>}, and casts it.
   */
  static JavaType typeOf(MapperConfig<?> config, AnnotatedMember field, JavaType declared) {
    if (!declared.hasRawClass(AtomicReference.class)
        || !declared.getContentType().isJavaLangObject()) {
      return declared;
    }
    return Arrays.stream(field.getDeclaringClass().getDeclaredMethods())
        .filter(
            getter ->
                getter.getName().equalsIgnoreCase("get" + field.getName())
                    || getter.getName().equals(field.getName()))
        .filter(getter -> getter.getParameterCount() == 0 && !getter.isBridge())
        .filter(getter -> getter.getReturnType() != AtomicReference.class)
        .map(
            getter ->
                getter.getReturnType().isPrimitive()
                    ? ClassUtil.wrapperType(getter.getReturnType())
                    : getter.getGenericReturnType())
        .map(content -> declared.withContentType(config.getTypeFactory().constructType(content)))
        .findFirst()
        .orElse(declared);
  }

  /** Adds {@code "@type"} only where the sealed type is declared, and not one of its classes. */
  @Override
  public TypeResolverBuilder<?> findTypeResolver(
      MapperConfig<?> config, AnnotatedClass type, JavaType base) {
    return isSealed(type.getRawType()) && !hasOwnConversion(type)
        ? new StdTypeResolverBuilder()
            .init(JsonTypeInfo.Id.SIMPLE_NAME, null)
            .inclusion(JsonTypeInfo.As.PROPERTY)
        : null;
  }

  @Override
  public TypeResolverBuilder<?> findPropertyTypeResolver(
      MapperConfig<?> config, AnnotatedMember property, JavaType base) {
    return isSealed(base.getRawClass()) && hasOwnConversion(property)
        ? StdTypeResolverBuilder.noTypeInfoBuilder()
        : null;
  }

  @Override
  public TypeResolverBuilder<?> findPropertyContentTypeResolver(
      MapperConfig<?> config, AnnotatedMember property, JavaType container) {
    return findPropertyTypeResolver(config, property, container.getContentType());
  }

  static boolean hasOwnConversion(Annotated element) {
    return element.hasAnnotation(JsonSerialize.class)
        || element.hasAnnotation(JsonDeserialize.class)
        || (element instanceof AnnotatedClass type
            && type.getFactoryMethods().stream()
                .anyMatch(factory -> factory.hasAnnotation(JsonCreator.class)));
  }

  @Override
  public List<NamedType> findSubtypes(Annotated element) {
    if (!(element instanceof AnnotatedClass)
        || !isSealed(element.getRawType())
        || element.hasAnnotation(JsonSubTypes.class)) {
      return List.of();
    }
    List<Class<?>> subtypes = permitted(element.getRawType()).distinct().toList();
    return subtypes.stream()
        .map(type -> new NamedType(type, isAmbiguous(type, subtypes) ? type.getName() : null))
        .toList();
  }

  private static boolean isAmbiguous(Class<?> type, List<Class<?>> all) {
    return all.stream()
        .anyMatch(other -> other != type && other.getSimpleName().equals(type.getSimpleName()));
  }

  static Stream<Class<?>> permitted(Class<?> type) {
    Stream<Class<?>> self = isSealed(type) ? Stream.empty() : Stream.of(type);
    return type.isSealed() && !type.isEnum()
        ? Stream.concat(
            self,
            Arrays.stream(type.getPermittedSubclasses()).flatMap(ImplicitAnnotations::permitted))
        : self;
  }

  static boolean isSealed(Class<?> type) {
    return type.isSealed()
        && Modifier.isAbstract(type.getModifiers())
        && !type.isEnum()
        && !ValueClasses.isOfJdk(type);
  }
}
