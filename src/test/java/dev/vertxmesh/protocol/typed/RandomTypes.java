package dev.vertxmesh.protocol.typed;

import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Generates the source of types that are nested in each other, and of their values. */
final class RandomTypes {

  /**
   * A type.
   *
   * @param values gives a random expression of this type
   * @param travels whether the manual promises that all those values arrive
   */
  record Type(String name, Supplier<String> values, boolean travels) {
    String value() {
      return values.get();
    }
  }

  private record Member(String name, Type type) {
    String declaration() {
      return type.name() + " " + name;
    }
  }

  /** Begins the name of each field that only a typed proxy may see. */
  static final String HIDDEN = "hidden";

  /** The value of each field that nobody may see. */
  static final String EXCLUDED = "excluded";

  private static final int DEPTH = 3;

  private final Random random;
  private final StringBuilder declarations = new StringBuilder();
  private int classes;

  RandomTypes(long seed) {
    random = new Random(seed);
  }

  /** The classes that the types so far need, as members of one class. */
  String declarations() {
    return declarations
        + """
        static final byte[] NO_BYTES = {};
        public record Box<T>(T content, List<T> more) {}
        @SafeVarargs static <T> List<T> list(T... items) { return Arrays.asList(items); }
        static <K, V> Map<K, V> map(List<K> keys, List<V> values) {
          Map<K, V> map = new LinkedHashMap<>();
          for (int i = 0; i < keys.size(); i++) map.put(keys.get(i), values.get(i));
          return map;
        }
        """;
  }

  Type next() {
    return type(DEPTH);
  }

  private Type type(int depth) {
    if (depth == 0 || random.nextInt(DEPTH + 1) > depth) {
      return random.nextInt(12) == 0 ? doubtfulScalar() : scalar();
    }
    int below = depth - 1;
    return switch (random.nextInt(16)) {
      case 0, 1, 2 -> record(members(below), "");
      case 3 -> bean(members(below), this::property);
      case 4 -> bean(members(below), member -> accessor(member));
      case 5 -> bean(hide(members(below), 1), member -> "");
      case 6 -> bean(hide(members(below), 3), member -> oneOf(property(member), getter(member)));
      case 7 -> constructed(members(below));
      case 8 -> subclassed(below);
      case 9 -> sealed(below);
      case 10 -> box(type(below));
      case 11, 12 -> map(key(below), type(below));
      case 13 -> optional(type(below));
      default -> collection(type(below));
    };
  }

  private Type scalar() {
    return oneOf(
        of("String", "\"\"", "\"a\"", "\"1\"", "\"na\\u00efve \\\"\\ud834\\udd1e\\\"\"", "null"),
        of("Long", "0L", "1200L", "Long.MIN_VALUE", "null"),
        of("Integer", "0", "-7", "Integer.MAX_VALUE"),
        of("Short", "(short) 3", "Short.MIN_VALUE"),
        of("Double", "0.1", "-0.0", "1e300", "Double.NaN", "2.0"),
        of("Float", "0.1f", "1e10f", "Float.NEGATIVE_INFINITY"),
        of("Boolean", "true", "false"),
        of("Character", "'a'", "'\\u00e9'"),
        of("byte[]", "NO_BYTES", "new byte[] {-1, -2, 62}"),
        of("DayOfWeek", "DayOfWeek.MONDAY", "DayOfWeek.SUNDAY", "null"),
        of("Instant", "Instant.EPOCH", "Instant.ofEpochSecond(5, 1)"),
        of("UUID", "new UUID(1, 2)", "new UUID(-1, 0)"),
        of("BigInteger", "BigInteger.ONE", "BigInteger.TEN.pow(30)"),
        of("BigDecimal", "new BigDecimal(\"12345678901234567890.10\")", "BigDecimal.TEN"));
  }

  private Type doubtfulScalar() {
    Type type =
        oneOf(
            of("Object", "\"a\"", "1", "1L", "0.1f", "list(1L)", "Set.of(1)", "Instant.EPOCH"),
            of("Number", "1", "1L", "0.5", "BigDecimal.TEN"),
            of("Optional<String>", "Optional.<String>empty()", "null"),
            of("Comparable<String>", "\"a\"", "null"),
            of("Date", "new Date(5)", "java.sql.Timestamp.from(Instant.ofEpochSecond(5, 1))"));
    return new Type(type.name(), type.values(), false);
  }

  /** A type whose values are the given expressions. */
  private Type of(String name, String... values) {
    return new Type(name, () -> "((%s) (%s))".formatted(name, oneOf(values)), true);
  }

  private List<Member> members(int depth) {
    return IntStream.range(0, 1 + random.nextInt(3))
        .mapToObj(index -> new Member(oneOf("part", "xPart") + index, member(depth)))
        .toList();
  }

  /** Renames one in so many members, which then get no method, or with "Set" only a setter. */
  private List<Member> hide(List<Member> members, int oneIn) {
    return members.stream()
        .map(
            one ->
                random.nextInt(oneIn) == 0
                    ? new Member(HIDDEN + oneOf("", "Set") + one.name(), one.type())
                    : one)
        .toList();
  }

  private Type member(int depth) {
    return random.nextInt(4) == 0
        ? oneOf(of("long", "0", "1200"), of("int", "0", "-1"), of("boolean", "true", "false"))
        : type(depth);
  }

  private Type record(List<Member> members, String parent) {
    String name = newName();
    declare(
        "public record %s(%s) %s {}".formatted(name, join(members, Member::declaration), parent));
    return created(name, "new " + name, members);
  }

  /** A class with a constructor without parameters, private fields, and perhaps a cache. */
  private Type bean(List<Member> members, Function<Member, String> methods) {
    String name = newName();
    declare(
        "public static class %s { %s %s %s }"
            .formatted(
                name,
                fields(members, "private", member -> methodsOf(member, methods)),
                factory(name, members),
                oneOf(
                    "",
                    "private final Object cacheLock = new Object();",
                    "private final java.util.function.IntSupplier cacheSource = () -> 1;",
                    "@JsonIgnore private String cache = \"" + EXCLUDED + "\";",
                    "transient String cache = \"" + EXCLUDED + "\";")));
    return created(name, name + ".of", members);
  }

  private static String methodsOf(Member member, Function<Member, String> unlessHidden) {
    if (member.name().startsWith(HIDDEN)) {
      return member.name().startsWith(HIDDEN + "Set") ? setter(member) : "";
    }
    return unlessHidden.apply(member);
  }

  private Type constructed(List<Member> members) {
    String name = newName();
    declare(
        "public static class %s { %s public %1$s(%s) { %s } }"
            .formatted(
                name,
                fields(members, "private final", member -> oneOf(getter(member), accessor(member))),
                join(members, Member::declaration),
                assignments("this", members)));
    return created(name, "new " + name, members);
  }

  private Type subclassed(int depth) {
    Type base = bean(members(depth), this::property);
    String name = newName();
    List<Member> further = List.of(new Member("further", member(depth)));
    declare(
        "public static class %s extends %s { %s %s }"
            .formatted(
                name,
                base.name(),
                fields(further, "private", this::property),
                factory(name, further).replace(" of(", " sub(")));
    Type subclass = created(name, name + ".sub", further);
    return new Type(base.name(), () -> oneOf(base, base, subclass).value(), false);
  }

  private Type sealed(int depth) {
    String name = newName();
    declare("public sealed interface %s {}".formatted(name));
    Type first = record(members(depth), "implements " + name);
    Type second = record(oneOf(List.of(), members(depth)), "implements " + name);
    return new Type(name, () -> oneOf(first, second).value(), first.travels() && second.travels());
  }

  private Type box(Type content) {
    String name = "Box<" + content.name() + ">";
    return new Type(
        name,
        () -> "new %s(%s, %s)".formatted(name, content.value(), list(content, random.nextInt(3))),
        content.travels());
  }

  private Type optional(Type content) {
    return new Type(
        "Optional<" + content.name() + ">",
        () ->
            "Optional.<%s>ofNullable(%s)".formatted(content.name(), oneOf(content.value(), "null")),
        content.travels() && !content.name().startsWith("Optional"));
  }

  private Type collection(Type item) {
    String kind = oneOf("List", "List", "Set", "HashSet");
    String implementation = kind.equals("List") ? "ArrayList" : "HashSet";
    return new Type(
        "%s<%s>".formatted(kind, item.name()),
        () ->
            "new %s<%s>(%s)".formatted(implementation, item.name(), list(item, random.nextInt(3))),
        item.travels());
  }

  private Type key(int depth) {
    Type any =
        random.nextBoolean()
            ? type(depth)
            : record(List.of(new Member("code", of("String", "\"a\""))), "");
    return oneOf(
        of("String", "\"a\"", "\"\"", "\"@type\""),
        of("Long", "1L", "Long.MAX_VALUE"),
        of("DayOfWeek", "DayOfWeek.MONDAY", "DayOfWeek.FRIDAY"),
        of("Instant", "Instant.EPOCH", "Instant.MAX"),
        new Type(any.name(), any.values(), false));
  }

  private Type map(Type key, Type value) {
    return new Type(
        "Map<%s, %s>".formatted(key.name(), value.name()),
        () -> {
          int size = random.nextInt(3);
          return "map(%s, %s)".formatted(list(key, size), list(value, size));
        },
        key.travels() && value.travels());
  }

  private static String list(Type item, int size) {
    return Stream.generate(() -> "(%s) %s".formatted(item.name(), item.value()))
        .limit(size)
        .collect(Collectors.joining(", ", "Generated.<" + item.name() + ">list(", ")"));
  }

  private static Type created(String name, String creator, List<Member> members) {
    return new Type(
        name,
        () -> creator + "(" + join(members, member -> member.type().value()) + ")",
        members.stream().allMatch(member -> member.type().travels()));
  }

  private static String fields(
      List<Member> members, String modifiers, Function<Member, String> methods) {
    return members.stream()
        .map(member -> modifiers + " " + member.declaration() + "; " + methods.apply(member))
        .collect(Collectors.joining(" "));
  }

  private static String factory(String name, List<Member> members) {
    return "static %s of(%s) { %1$s made = new %1$s(); %s return made; }"
        .formatted(name, join(members, Member::declaration), assignments("made", members));
  }

  private static String assignments(String owner, List<Member> members) {
    return members.stream()
        .map(member -> "%s.%s = %2$s;".formatted(owner, member.name()))
        .collect(Collectors.joining(" "));
  }

  private String property(Member member) {
    return getter(member) + setter(member);
  }

  private static String setter(Member member) {
    return " public void set%s(%s) { this.%s = %3$s; }"
        .formatted(capitalized(member), member.declaration(), member.name());
  }

  private static String getter(Member member) {
    return accessor(member, "get" + capitalized(member));
  }

  private static String accessor(Member member) {
    return accessor(member, member.name());
  }

  private static String accessor(Member member, String name) {
    return "public %s %s() { return %s; }".formatted(member.type().name(), name, member.name());
  }

  private static String capitalized(Member member) {
    return Character.toUpperCase(member.name().charAt(0)) + member.name().substring(1);
  }

  private static String join(List<Member> members, Function<Member, String> text) {
    return members.stream().map(text).collect(Collectors.joining(", "));
  }

  private String newName() {
    return "T" + classes++;
  }

  private void declare(String source) {
    declarations.append(source).append('\n');
  }

  @SafeVarargs
  private <T> T oneOf(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
