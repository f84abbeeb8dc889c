package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.type.TypeFactory;
import dev.vertxmesh.protocol.typed.Layouts.Layout;
import dev.vertxmesh.protocol.typed.Layouts.Slot;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Compares a value with the copy that its receiver would get. {@code equals} alone cannot do that,
 * because many classes have none, and that of an entity may look only at its id. Use it once.
 */
final class ValueComparison {

  /**
   * The first difference. It never shows a value, which may be a secret.
   *
   * @param isOfValue whether a value has changed, as opposed to its class
   */
  record Difference(String path, String problem, boolean isOfValue) {

    Difference below(Object step) {
      return new Difference("/" + step + path, problem, isOfValue);
    }

    @Override
    public String toString() {
      return path.isEmpty() ? problem : "at " + path + ": " + problem;
    }
  }

  private static final Optional<Difference> SAME = Optional.empty();

  private final Layouts layouts;
  private final Set<Object> enclosing = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Set<Field> lost = new HashSet<>();

  ValueComparison(Layouts layouts) {
    this.layouts = layouts;
  }

  /** The hidden fields that have differed. Sending them may remove the difference. */
  Set<Field> lost() {
    return lost;
  }

  Optional<Difference> compare(JavaType declared, Object original, Object copy) {
    if (original == copy) {
      return SAME;
    } else if (original == null || copy == null) {
      return changed(describe(original) + " would arrive as " + describe(copy));
    } else if (original instanceof String || original instanceof Number) {
      return compareOpaque(original, copy);
    } else if (!enclosing.add(original)) {
      return SAME;
    }
    Optional<Difference> difference = compareContent(declared, original, copy);
    enclosing.remove(original);
    return difference;
  }

  private Optional<Difference> compareContent(JavaType declared, Object original, Object copy) {
    JavaType content = orUnknown(declared.getContentType());
    if (original instanceof Map<?, ?> map && copy instanceof Map<?, ?> other) {
      return compareMaps(content, map, other).or(() -> compareExtension(original, copy));
    } else if (original instanceof Collection<?> items && copy instanceof Collection<?> other) {
      // A set may arrive as a list where only a Collection was promised.
      return declared.isJavaLangObject() && other instanceof List<?> && !(items instanceof List<?>)
          ? replaced(original, copy)
          : compareCollections(content, items, other).or(() -> compareExtension(original, copy));
    } else if (original instanceof Object[] items && copy instanceof Object[] other) {
      return compareInOrder(content, Arrays.asList(items), Arrays.asList(other));
    } else if (original instanceof Optional<?> one && copy instanceof Optional<?> other) {
      return compare(content, one.orElse(null), other.orElse(null));
    } else if (original instanceof AtomicReference<?> one
        && copy instanceof AtomicReference<?> other) {
      return compare(content, one.get(), other.get());
    } else if (original instanceof Map.Entry<?, ?> one && copy instanceof Map.Entry<?, ?> other) {
      return compare(content, one.getKey(), other.getKey())
          .or(() -> compare(content, one.getValue(), other.getValue()));
    } else if (original instanceof MultiMap one && copy instanceof MultiMap other) {
      return compareInOrder(content, one.entries(), other.entries());
    } else if (original instanceof JsonObject || original instanceof JsonArray) {
      return compareJson(original, copy);
    } else if (original instanceof Throwable one
        && copy instanceof Throwable other
        && !Objects.equals(one.getMessage(), other.getMessage())) {
      return changed("the message of " + describe(original) + " would change");
    } else if (original instanceof Buffer
        || original instanceof Enum<?>
        || original.getClass().isArray()
        || ValueClasses.isOfJdk(original.getClass())) {
      return compareOpaque(original, copy);
    }
    return original.getClass() == copy.getClass() || isEquivalent(original, copy)
        ? compareFields(original, copy)
        : replaced(original, copy);
  }

  /** Whether the original is of a subclass that adds no field, and counts as equal. */
  private boolean isEquivalent(Object original, Object copy) {
    return copy.getClass().isInstance(original)
        && layouts.of(original.getClass()).slots().size()
            == layouts.of(copy.getClass()).slots().size()
        && original.equals(copy);
  }

  /** Compares the fields that a class adds to a collection of the JDK. */
  private Optional<Difference> compareExtension(Object original, Object copy) {
    Class<?> base = copy.getClass();
    while (!ValueClasses.isOfJdk(base)) {
      base = base.getSuperclass();
    }
    boolean isExtension =
        base != copy.getClass()
            && base != Object.class
            && !Modifier.isAbstract(base.getModifiers());
    return isExtension && copy.getClass().isInstance(original)
        ? compareFields(original, copy)
        : SAME;
  }

  /** Looks at the fields that may be caches last, and only if nothing shows that they are. */
  private Optional<Difference> compareFields(Object original, Object copy) {
    Layout layout = layouts.of(copy.getClass());
    boolean isEqual = layout.hasEquals() && original.equals(copy);
    Optional<Difference> difference = compareFields(layout.state(), isEqual, original, copy);
    if (difference.isPresent() || layout.doubtful().isEmpty()) {
      return difference;
    }
    // Writing the original has called its getters, and so may have filled its caches.
    boolean looksSame = true;
    for (Method getter : layout.getters()) {
      Object shown = callOr(getter, copy, null);
      if (isEqual && layout.isDerived(getter)) {
        JavaType type = TypeFactory.unknownType();
        looksSame &= compare(type, callOr(getter, original, null), shown).isEmpty();
      }
    }
    return isEqual && looksSame ? SAME : compareFields(layout.doubtful(), false, original, copy);
  }

  private Optional<Difference> compareFields(
      List<Slot> slots, boolean isEqual, Object original, Object copy) {
    Optional<Difference> first = SAME;
    for (Slot slot : slots) {
      Optional<Difference> found = compareField(slot, original, copy);
      // Equality overrules a property that a setter maintains, such as a time of modification.
      if (found.isPresent() && !(isEqual && !slot.isHidden() && isDirect(found.get()))) {
        first = first.or(() -> found.map(difference -> difference.below(slot.field().getName())));
      }
    }
    return first;
  }

  private static boolean isDirect(Difference difference) {
    return difference.isOfValue() && difference.path().isEmpty();
  }

  private Optional<Difference> compareField(Slot slot, Object original, Object copy) {
    Class<?> owner = slot.field().getDeclaringClass();
    if (!slot.isOpen() && slot.getter().isEmpty()) {
      return changed(
          "the field is not accessible: add \"opens %s;\" to module %s"
              .formatted(owner.getPackageName(), owner.getModule().getName()));
    }
    Object mine = slot.read(original);
    Object theirs = slot.read(copy);
    if (slot.getter().isPresent() && !Objects.equals(mine, theirs)) {
      if (slot.isHidden() && (theirs == null || slot.type().isPrimitive())) {
        // The accessor of a cache fills it.
        theirs = callOr(slot.getter().get(), copy, theirs);
      } else if (!slot.isHidden() && mine == null && !layouts.of(copy.getClass()).hasEquals()) {
        // The getter replaces null with a default.
        mine = slot.callGetter(original);
      }
    }
    Optional<Difference> difference = compare(slot.type(), mine, theirs);
    if (difference.isEmpty() || !slot.isHidden()) {
      return difference;
    }
    lost.add(slot.field());
    return difference.map(
        found ->
            found.path().isEmpty() || slot.getter().isEmpty()
                ? new Difference(
                    "",
                    "this field of %s would be lost: give it a getter and a setter, or make it transient if it is only a cache"
                        .formatted(owner.getSimpleName()),
                    false)
                : found);
  }

  private static Object callOr(Method getter, Object owner, Object unfilled) {
    try {
      return ValueClasses.call(() -> getter.invoke(owner));
    } catch (IllegalArgumentException needsTheField) {
      return unfilled;
    }
  }

  private Optional<Difference> compareMaps(JavaType content, Map<?, ?> original, Map<?, ?> copy) {
    if (original.size() != copy.size()) {
      return resized(original.size(), copy.size());
    } else if (original instanceof SortedMap<?, ?> one
        && copy instanceof SortedMap<?, ?> other
        && losesOrder(one.comparator(), other.comparator())) {
      return unsorted();
    }
    return pair(
        orUnknown(null),
        original.keySet(),
        copy.keySet(),
        (index, key, copied) ->
            compare(content, original.get(key), copy.get(copied))
                .map(difference -> difference.below(index)));
  }

  private Optional<Difference> compareCollections(
      JavaType content, Collection<?> original, Collection<?> copy) {
    if (original instanceof SortedSet<?> one
        && copy instanceof SortedSet<?> other
        && losesOrder(one.comparator(), other.comparator())) {
      return unsorted();
    }
    return copy instanceof Set<?> && original.size() == copy.size()
        ? pair(content, original, copy, (index, item, copied) -> SAME)
        : compareInOrder(content, original, copy);
  }

  private static boolean losesOrder(Comparator<?> original, Comparator<?> copy) {
    return original != null && copy == null && !original.equals(Comparator.naturalOrder());
  }

  private Optional<Difference> compareInOrder(
      JavaType content, Collection<?> original, Collection<?> copy) {
    if (original.size() != copy.size()) {
      return resized(original.size(), copy.size());
    }
    Optional<Difference> first = SAME;
    Iterator<?> copies = copy.iterator();
    int index = 0;
    for (Object item : original) {
      Optional<Difference> found = compare(content, item, copies.next());
      if (first.isEmpty() && found.isPresent()) {
        first = Optional.of(found.get().below(index));
      }
      index++;
    }
    return first;
  }

  private interface PairCheck {
    Optional<Difference> apply(int index, Object original, Object copy);
  }

  /** Finds the copy of each element of a set: by {@code equals}, or else by comparing. */
  private Optional<Difference> pair(
      JavaType content, Collection<?> original, Collection<?> copy, PairCheck further) {
    Map<Object, Object> equal = new HashMap<>();
    copy.forEach(item -> equal.put(item, item));
    Set<Object> originals = new HashSet<>(original);
    Deque<Object> others = new ArrayDeque<>();
    copy.stream().filter(item -> item != null && !originals.contains(item)).forEach(others::add);
    int index = 0;
    for (Object item : original) {
      Object copied = equal.containsKey(item) ? equal.get(item) : takeMatch(content, item, others);
      int position = index++;
      Optional<Difference> difference =
          compare(content, item, copied)
              .map(found -> found.below("key " + position))
              .or(() -> further.apply(position, item, copied));
      if (difference.isPresent()) {
        return difference;
      }
    }
    return SAME;
  }

  /** Removes the candidate without a difference. If there is none, any of them may be the copy. */
  private Object takeMatch(JavaType content, Object item, Deque<Object> candidates) {
    Set<Field> suspects = new HashSet<>();
    for (Iterator<Object> each = candidates.iterator(); each.hasNext(); ) {
      Object candidate = each.next();
      ValueComparison trial = new ValueComparison(layouts);
      trial.enclosing.addAll(enclosing);
      if (trial.compare(content, item, candidate).isEmpty()) {
        each.remove();
        return candidate;
      }
      suspects.addAll(trial.lost);
    }
    lost.addAll(suspects);
    return candidates.poll();
  }

  /** Numbers inside JSON have no class of their own, so its text decides. */
  private static Optional<Difference> compareJson(Object original, Object copy) {
    if (!(copy instanceof JsonObject || copy instanceof JsonArray)) {
      return replaced(original, copy);
    }
    return original.equals(copy) || JsonTokens.received(original).equals(copy)
        ? SAME
        : changed("the JSON would change");
  }

  /**
   * Compares values whose fields are not ours to read. Without {@code equals}, as for a counter or
   * a pattern, their text decides, unless that shows an identity, as for a lock.
   */
  private static Optional<Difference> compareOpaque(Object original, Object copy) {
    if (Objects.deepEquals(original, copy) && Objects.deepEquals(copy, original)) {
      return SAME;
    } else if (original.getClass() != copy.getClass()) {
      return replaced(original, copy);
    } else if (!original.getClass().isArray()
        && ValueClasses.ownerOfEquals(original.getClass()) == Object.class) {
      String text = original.toString();
      if (text.equals(copy.toString())
          || text.contains("@" + Integer.toHexString(System.identityHashCode(original)))) {
        return SAME;
      }
    }
    return changed(describe(original) + " would arrive with another value");
  }

  private static JavaType orUnknown(JavaType type) {
    return type == null ? TypeFactory.unknownType() : type;
  }

  private static Optional<Difference> changed(String problem) {
    return Optional.of(new Difference("", problem, true));
  }

  private static Optional<Difference> replaced(Object original, Object copy) {
    String problem =
        "%s would arrive as %s: declare its own class, or a sealed type that permits it"
            .formatted(describe(original), describe(copy));
    return Optional.of(new Difference("", problem, false));
  }

  private static Optional<Difference> resized(int original, int copy) {
    return changed("%s elements would arrive as %s".formatted(original, copy));
  }

  private static Optional<Difference> unsorted() {
    return changed("its comparator would be lost: declare a List, a Set or a Map");
  }

  private static String describe(Object value) {
    return value == null ? "null" : "a " + value.getClass().getTypeName();
  }
}
