package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import dev.vertxmesh.platform.ApplicationTypes;
import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.JsonText;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The messages of an application's interface. The header {@code action} names a method, the body is
 * the JSON array of its arguments, and the reply is its result as JSON. Thread-safe.
 */
public final class TypedInterface {

  private static final Logger LOG = LoggerFactory.getLogger(TypedInterface.class);

  private static final ClassValue<TypedInterface> CHECKED =
      new ClassValue<>() {
        @Override
        protected TypedInterface computeValue(Class<?> type) {
          return new TypedInterface(type);
        }
      };

  private final Class<?> type;
  private final Map<String, Operation> operations = new HashMap<>();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** One method. Its conversions throw an IllegalArgumentException that names it. */
  public static final class Operation {

    private final Method method;
    private final String name;
    private final TypedValues values;
    private final List<TypedValues.Converter> parameters = new ArrayList<>();
    private final TypedValues.Converter result;

    private Operation(Class<?> type, Method method, TypedValues values) {
      this.method = method;
      this.values = values;
      this.name = type.getSimpleName() + "." + method.getName();
      if (method.getReturnType() != Future.class) {
        throw new IllegalArgumentException(
            "%s returns %s: each method of a typed call must return an io.vertx.core.Future"
                .formatted(name, method.getReturnType().getTypeName()));
      }
      ApplicationTypes.open(method);
      Arrays.stream(method.getGenericParameterTypes())
          .map(parameter -> values.converter(values.resolve(type, method, parameter)))
          .forEach(parameters::add);
      JavaType future = values.resolve(type, method, method.getGenericReturnType());
      this.result = values.converter(future.containedTypeOrUnknown(0));
    }

    /** Warns if the types show that calls may fail. An unknown type variable becomes Object. */
    private void warn(Class<?> type) {
      boolean isGeneric = type.getTypeParameters().length > 0;
      List<String> problems = new ArrayList<>();
      result
          .check()
          .problem(isGeneric || method.getTypeParameters().length > 0)
          .ifPresent(problem -> problems.add("its result cannot travel: " + problem));
      for (int index = 0; index < parameters.size(); index++) {
        String argument = "argument " + (index + 1) + " cannot travel: ";
        parameters
            .get(index)
            .check()
            .problem(isGeneric)
            .map(argument::concat)
            .ifPresent(problems::add);
      }
      if (!problems.isEmpty()) {
        LOG.warn("calls of {} may fail, because {}", name, problems.get(0));
      }
    }

    public Method method() {
      return method;
    }

    /**
     * Encodes the arguments of a proxy, which are null if there are none.
     *
     * @return a {@link JsonText}, or a {@link JsonArray} if no argument needs one
     */
    public Object encodeArguments(Object[] arguments) {
      if (result.check().isHopeless()) {
        String problem = result.check().problem().orElseThrow();
        throw new IllegalArgumentException(name + " cannot return its result: " + problem);
      }
      List<Object> tree = new ArrayList<>(parameters.size());
      for (int index = 0; index < parameters.size() && tree.size() == index; index++) {
        Object given = arguments[index];
        Optional.ofNullable(argument(index, "encoded", one -> one.withoutText(given)))
            .ifPresent(tree::add);
      }
      return tree.size() == parameters.size() ? new JsonArray(tree) : writeArguments(arguments);
    }

    /** Whether its result is {@code Void}, or Kotlin's {@code Unit}. */
    public boolean returnsNothing() {
      return result.isNothing();
    }

    /** As {@link #encodeArguments}, always as a text. */
    public JsonText writeArguments(Object[] arguments) {
      JsonText[] body = new JsonText[parameters.size()];
      Arrays.setAll(body, at -> argument(at, "encoded", one -> one.encodeArgument(arguments[at])));
      return JsonText.arrayOf(body);
    }

    public Object[] decodeArguments(Object body, Peer caller) {
      if (body instanceof JsonText) {
        return values.parse(body, caller, parser -> readArguments(parser, caller));
      } else if ((body == null ? new JsonArray() : body) instanceof JsonArray array
          && array.size() == parameters.size()) {
        Object[] arguments = new Object[parameters.size()];
        Arrays.setAll(
            arguments,
            at -> argument(at, "decoded", one -> one.decode(array.getValue(at), caller)));
        return arguments;
      }
      throw wrongBody();
    }

    /** Restates a failure of {@link #decodeArguments} without quoting any of them. */
    public IllegalArgumentException withoutValues(IllegalArgumentException refused) {
      if (refused.getCause() == null) {
        return refused;
      }
      String problem =
          StateCodec.withoutValues(
              refused.getCause() instanceof IllegalArgumentException ofOne ? ofOne : refused);
      return new IllegalArgumentException(
          "an argument of " + name + " cannot be decoded: " + problem);
    }

    private <T> T argument(int index, String verb, Function<TypedValues.Converter, T> conversion) {
      try {
        return conversion.apply(parameters.get(index));
      } catch (IllegalArgumentException refused) {
        throw failure("argument " + (index + 1), verb, refused);
      }
    }

    private Object[] readArguments(JsonParser parser, Peer caller) throws IOException {
      Object[] arguments = new Object[parameters.size()];
      if (!parser.isExpectedStartArrayToken()) {
        throw wrongBody();
      }
      JsonStreamContext array = parser.getParsingContext();
      for (int index = 0; index < arguments.length; index++) {
        if (parser.nextToken() == JsonToken.END_ARRAY) {
          throw wrongBody();
        }
        arguments[index] = argument(index, "decoded", one -> one.decodeAt(parser, caller));
        // A deserializer of the application need not read its value to the end.
        while (parser.getParsingContext() != array && !parser.getParsingContext().inRoot()) {
          parser.nextToken();
        }
      }
      if (parser.nextToken() != JsonToken.END_ARRAY) {
        throw wrongBody();
      }
      return arguments;
    }

    private IllegalArgumentException wrongBody() {
      return new IllegalArgumentException(
          "the body for %s must be a JSON array of length %s, with its arguments"
              .formatted(name, parameters.size()));
    }

    public Object encodeResult(Object value, Peer caller) {
      try {
        return result.encodeResult(value, caller);
      } catch (IllegalArgumentException refused) {
        throw failure("the result", "encoded", refused);
      }
    }

    public Object decodeResult(Object reply) {
      try {
        return result.decode(reply, Peer.PROXY);
      } catch (IllegalArgumentException refused) {
        throw failure("the result", "decoded", refused);
      }
    }

    private IllegalArgumentException failure(String what, String verb, Exception cause) {
      return new IllegalArgumentException(
          "%s of %s cannot be %s: %s".formatted(what, name, verb, cause.getMessage()), cause);
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private TypedInterface(Class<?> type) {
    if (!type.isInterface()) {
      throw new IllegalArgumentException(
          type.getName() + " is not an interface: a typed call needs one");
    }
    this.type = type;
    TypedValues values = new TypedValues();
    for (Method method : type.getMethods()) {
      if (!Modifier.isStatic(method.getModifiers())
          && !method.isSynthetic()
          && !isOfObject(method)) {
        add(new Operation(type, method, values));
      }
    }
  }

  /**
   * Checks an interface, once, and warns of each method whose values cannot travel.
   *
   * @throws IllegalArgumentException if it cannot be called, naming the method or the type
   */
  public static TypedInterface of(Class<?> type) {
    TypedInterface checked = CHECKED.get(type);
    if (!checked.hasWarned.get() && checked.hasWarned.compareAndSet(false, true)) {
      checked.operations.values().forEach(one -> one.warn(type));
    }
    return checked;
  }

  private void add(Operation operation) {
    Operation other = operations.put(operation.method.getName(), operation);
    if (other != null
        && !Arrays.equals(other.method.getParameterTypes(), operation.method.getParameterTypes())) {
      throw new IllegalArgumentException(
          operation + " is overloaded: a typed call finds its method by name, so rename one");
    }
  }

  private static boolean isOfObject(Method method) {
    return Arrays.stream(Object.class.getMethods())
        .anyMatch(
            own ->
                own.getName().equals(method.getName())
                    && Arrays.equals(own.getParameterTypes(), method.getParameterTypes()));
  }

  /** The method of that name; null if there is none. */
  public Operation find(String method) {
    return operations.get(method);
  }

  /** Says why {@link #find} has no such method. */
  public String describeUnknown(String method) {
    String problem =
        method == null
            ? "the header '%s' must name a method of %s"
                .formatted(Action.Headers.ACTION, type.getSimpleName())
            : "%s has no method '%s' in this JVM".formatted(type.getSimpleName(), method);
    return problem + "; it has: " + String.join(", ", new TreeSet<>(operations.keySet()));
  }
}
