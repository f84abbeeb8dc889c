package dev.vertxmesh.application.client.typed;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.Secrets;
import dev.vertxmesh.protocol.FailureDetails;
import dev.vertxmesh.protocol.RemoteFailure;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exceptions that the methods of an interface declare, which reach the caller as their own
 * types. A name on the wire only selects among them. Thread-safe.
 */
public final class DeclaredExceptions {

  private static final Logger LOG = LoggerFactory.getLogger(DeclaredExceptions.class);

  private static final ClassValue<DeclaredExceptions> CHECKED =
      new ClassValue<>() {
        @Override
        protected DeclaredExceptions computeValue(Class<?> type) {
          return new DeclaredExceptions(type);
        }
      };

  private record Declaration(String method, String exception) {}

  private final String interfaceName;

  /** The converter is empty for an exception that cannot be sent. */
  private final Map<Declaration, Optional<ExceptionConverter>> converters = new HashMap<>();

  private final Set<Declaration> warned = ConcurrentHashMap.newKeySet();

  private DeclaredExceptions(Class<?> type) {
    this.interfaceName = type.getSimpleName();
    List<Method> declaring =
        Arrays.stream(type.getMethods())
            .filter(method -> !Modifier.isStatic(method.getModifiers()))
            .filter(method -> method.getExceptionTypes().length > 0)
            .toList();
    if (declaring.isEmpty()) {
      return;
    }
    TypedValues values = new TypedValues();
    for (Method method : declaring) {
      Arrays.stream(method.getExceptionTypes())
          .flatMap(DeclaredExceptions::withPermittedSubclasses)
          .filter(exception -> !Modifier.isAbstract(exception.getModifiers()))
          .forEach(exception -> add(method, exception, values));
    }
  }

  /** Checks the exceptions of an interface, once, and warns of those that cannot be sent. */
  public static DeclaredExceptions of(Class<?> type) {
    return CHECKED.get(type);
  }

  private static Stream<Class<?>> withPermittedSubclasses(Class<?> type) {
    return Stream.concat(
        Stream.of(type),
        type.isSealed()
            ? Arrays.stream(type.getPermittedSubclasses())
                .flatMap(DeclaredExceptions::withPermittedSubclasses)
            : Stream.empty());
  }

  private void add(Method method, Class<?> exception, TypedValues values) {
    Declaration declared = new Declaration(method.getName(), exception.getName());
    try {
      converters.put(declared, Optional.of(new ExceptionConverter(exception, values)));
    } catch (RuntimeException | LinkageError refused) {
      converters.put(declared, Optional.empty());
      warn(declared, refused);
    }
  }

  /** Whether the method declares exactly the class of {@code failure}. */
  public boolean declares(Method method, Throwable failure) {
    return converters.containsKey(new Declaration(method.getName(), failure.getClass().getName()));
  }

  /** The {@linkplain FailureDetails#value value} of a declared exception that can be sent. */
  public Optional<String> encode(Method method, Throwable failure, Secrets secrets) {
    Declaration declared = new Declaration(method.getName(), failure.getClass().getName());
    try {
      return converterOf(declared).map(converter -> converter.encode(failure, secrets));
    } catch (RuntimeException refused) {
      warn(declared, refused);
      return Optional.empty();
    }
  }

  /** Rebuilds an exception that the method declares, and returns a substitute for any other. */
  public Throwable decode(Method method, FailureDetails details) {
    Declaration declared = new Declaration(method.getName(), details.thrown().type());
    RemoteFailure substitute = new RemoteFailure(details.thrown());
    try {
      return converterOf(declared)
          .flatMap(converter -> details.value().map(value -> converter.decode(value, substitute)))
          .orElse(substitute);
    } catch (RuntimeException refused) {
      warn(declared, refused);
      return substitute;
    }
  }

  private Optional<ExceptionConverter> converterOf(Declaration declared) {
    return converters.getOrDefault(declared, Optional.empty());
  }

  private void warn(Declaration declared, Throwable refused) {
    if (warned.add(declared)) {
      LOG.warn(
          "{}.{} declares {}, but its callers get a substitute instead: {}. Give the exception only"
              + " fields that can be values of a typed call, and a constructor that takes them",
          interfaceName,
          declared.method(),
          declared.exception(),
          LogText.escape(String.valueOf(refused.getMessage())));
    }
  }
}
