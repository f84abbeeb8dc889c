package dev.vertxmesh.application.client.typed;

import java.util.ArrayList;
import java.util.Collections;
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

  /**
   * A value of one version of a class, and what it must become in another.
   *
   * @param expected null if the receiving version refuses it
   * @param mustArrive whether the manual allows the change in a rolling update
   */
  record Update(Change change, Type sent, String receiver, String expected, boolean mustArrive) {}

  /** How the field {@code cents} of the sender differs at the receiver. */
  enum Change {
    NONE,
    ADDED,
    REMOVED,
    RENAMED,
    RENAMED_BEHIND_ITS_GETTER,
    NARROWED,
    VALIDATED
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

  /** The name of each field whose value arrives as its JSON. */
  static final String UNTYPED = "untyped";

  private static final int DEPTH = 3;

  private final Random random;
  private final StringBuilder declarations = new StringBuilder();
  private final boolean namesParameters;
  private int classes;

  RandomTypes(long seed) {
    random = new Random(seed);
    namesParameters = seed % 3 != 0;
  }

  /** Whether the source is to be compiled with {@code -parameters}. */
  boolean namesParameters() {
    return namesParameters;
  }

  /** The classes that the types so far need, as members of one class. */
  String declarations() {
    return declarations
        + """
        static final byte[] NO_BYTES = {};
        public record Box<T>(T content, List<T> more) {}
        public record Anything(Object untyped) {}
        public static class Amount {
          private Number untyped;
          static Amount of(Number number) { Amount made = new Amount(); made.untyped = number; return made; }
        }
        public interface Discount { Discount NONE = new Percent(0); }
        public static class Percent implements Discount {
          private final int percent;
          Percent(int percent) { this.percent = percent; }
        }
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

  /** Two versions of a class, each of which may have another style and order of fields. */
  Update nextUpdate() {
    Change change = oneOf(Change.values());
    long cents = oneOf(1200L, -3L, 1L << 40);
    List<Member> common = new ArrayList<>();
    for (Member member : members(1)) {
      String value = member.type().value();
      // The name xPart would differ between the JSON of a bean and that of a record.
      common.add(
          new Member(
              "part" + common.size(),
              new Type(member.type().name(), () -> value, member.type().travels())));
    }
    List<Member> sent = new ArrayList<>(common);
    List<Member> received = new ArrayList<>(common);
    if (change != Change.ADDED) {
      sent.add(new Member("cents", of("long", cents + "L")));
    }
    switch (change) {
      case NONE, VALIDATED -> received.add(new Member("cents", of("long", cents + "L")));
      case ADDED -> received.add(new Member("cents", of("long", "0")));
      case RENAMED, RENAMED_BEHIND_ITS_GETTER ->
          received.add(new Member("amount", of("long", cents + "L")));
      case NARROWED -> received.add(new Member("cents", of("int", cents + "L")));
      case REMOVED -> {}
    }
    Collections.shuffle(received, random);
    String derived = oneOf("", "public int getVersion() { return 1; }");
    Type sender = version(sent, derived, "");
    Type receiver =
        version(
            received,
            derived
                + (change == Change.RENAMED_BEHIND_ITS_GETTER
                    ? "public long getCents() { return amount; }"
                    : ""),
            change == Change.VALIDATED
                ? "if (cents < 0) throw new IllegalArgumentException();"
                : "");
    boolean isRefused =
        (change == Change.VALIDATED && cents < 0)
            || (change == Change.NARROWED && cents != (int) cents);
    boolean isRenamed = change == Change.RENAMED || change == Change.RENAMED_BEHIND_ITS_GETTER;
    boolean inList = random.nextBoolean();
    Type parent = inList ? listOf(sender) : sender;
    Type target = inList ? listOf(receiver) : receiver;
    return new Update(
        change,
        parent,
        target.name(),
        isRefused ? null : target.value(),
        sender.travels() && !isRefused && !isRenamed);
  }

  private static Type listOf(Type item) {
    return new Type("List<" + item.name() + ">", () -> list(item, 2), item.travels());
  }

  /** A record, a bean or a class with final fields, which runs {@code check} for its cents. */
  private Type version(List<Member> members, String methods, String check) {
    String name = newName();
    String parameters = join(members, Member::declaration);
    int style = random.nextInt(namesParameters ? 3 : 2);
    if (style == 0) {
      declare(
          "public record %s(%s) { public %1$s { %s } %s }"
              .formatted(name, parameters, check, methods));
    } else if (style == 1) {
      String properties =
          fields(members, "private", this::property)
              .replace("this.cents =", check + " this.cents =");
      declare(
          "public static class %s { %s %s %s }"
              .formatted(name, properties, factory(name, members), methods));
    } else {
      String fields =
          fields(members, "private final", member -> oneOf("", getter(member), accessor(member)));
      declare(
          "public static class %s { %s public %1$s(%s) { %s %s } %s }"
              .formatted(name, fields, parameters, check, assignments("this", members), methods));
    }
    return created(name, style == 1 ? name + ".of" : "new " + name, members);
  }

  private Type type(int depth) {
    if (depth == 0 || random.nextInt(DEPTH + 1) > depth) {
      return random.nextInt(12) == 0 ? doubtfulScalar() : scalar();
    }
    int below = depth - 1;
    return switch (random.nextInt(26)) {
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
      case 14, 15 -> converting(member(below));
      case 16 -> convertingRecord(member(below));
      case 17 -> overridden(member(below));
      case 18 -> withInterface(member(below));
      case 19, 20 -> withFinalCollection(type(below));
      case 21 -> withTwin(type(below));
      case 22 -> bean(withProperty(hide(members(below), 1)), this::property, true);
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
    return oneOf(
        of(
            "Anything",
            "new Anything(3L)",
            "new Anything(Set.of(1))",
            "new Anything(Map.of(\"id\", 3L))",
            "new Anything(Instant.EPOCH)"),
        of("Amount", "Amount.of(1)", "Amount.of(1L)", "Amount.of(0.5)"),
        of("Optional<String>", "Optional.<String>empty()", "null"),
        of(
            "java.sql.Timestamp",
            "new java.sql.Timestamp(5)",
            "java.sql.Timestamp.from(Instant.ofEpochSecond(5, 1))"),
        doubtful(of("Comparable<String>", "\"a\"", "null")),
        doubtful(
            of(
                "SortedSet<Integer>",
                "new TreeSet<>(list(2, 1))",
                "new TreeSet<>(list(2, 1)).descendingSet()")));
  }

  private static Type doubtful(Type type) {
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
    return bean(members, methods, false);
  }

  private List<Member> withProperty(List<Member> members) {
    return Stream.concat(members.stream(), Stream.of(new Member("shown", scalar()))).toList();
  }

  /** Beside a property, an accessor does not reveal a hidden field. */
  private Type bean(List<Member> members, Function<Member, String> methods, boolean withAccessors) {
    String name = newName();
    declare(
        "public static class %s { %s %s %s }"
            .formatted(
                name,
                fields(
                    members,
                    "private",
                    member -> methodsOf(member, methods) + (withAccessors ? accessor(member) : "")),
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
    return needsNames(created(name, "new " + name, members));
  }

  /** Without the names of its parameters, a class may lack a constructor that Jackson can call. */
  private Type needsNames(Type type) {
    return namesParameters ? type : doubtful(type);
  }

  /** A class whose constructor, setter or getter converts a number. */
  private Type converting(Type part) {
    String name = newName();
    String constructor =
        "public %s(long %s, %s part) { this.cents = 100 * %2$s; this.part = part; }";
    String getter =
        oneOf(
            "",
            "public long getCents() { return cents; }",
            "public long getCents() { return cents / 100; }",
            "public long cents() { return -cents; }");
    String setters =
        """
        private long changes;
        public long getChanges() { return changes; }
        public void setChanges(long changes) { this.changes = changes; }
        public void setCents(%s euros) { cents = 100 * (long) euros; changes++; }
        """
            .formatted(oneOf("long", "double"));
    List<Member> members =
        List.of(new Member("cents", of("long", "0", "12", "-7")), new Member("part", part));
    if (random.nextBoolean()) {
      declare(
          "public static class %s { %s %s %s %s }"
              .formatted(
                  name,
                  setters,
                  fields(members, "private", none -> ""),
                  getter,
                  factory(name, members)));
      return created(name, name + ".of", members);
    }
    String parameter = oneOf("cents", "euros");
    declare(
        "public static %s class %s { %s %s %s }"
            .formatted(
                oneOf("", "final"),
                name,
                fields(members, "private final", none -> ""),
                getter,
                constructor.formatted(name, parameter, part.name())));
    Type type = created(name, "new " + name, members);
    return part.name().equals("long") && parameter.equals("euros")
        ? doubtful(type)
        : needsNames(type);
  }

  private Type convertingRecord(Type part) {
    String name = newName();
    String scaling = "public " + name + " { cents *= 100; }";
    String body =
        oneOf(
            scaling,
            scaling + " public long cents() { return cents / 100; }",
            "public " + name + " { cents = Math.abs(cents); }",
            "public long cents() { return -cents; }");
    declare("public record %s(long cents, %s part) { %s }".formatted(name, part.name(), body));
    Type type =
        created(
            name,
            "new " + name,
            List.of(new Member("cents", of("long", "0", "12", "-7")), new Member("part", part)));
    return body.equals(scaling) ? doubtful(type) : type;
  }

  /** A sealed class whose subclass negates an accessor or a getter, or shadows a field. */
  private Type overridden(Type part) {
    String name = newName();
    String method = oneOf("cents", "getCents");
    List<Member> members =
        List.of(new Member("cents", of("long", "0", "1200")), new Member("part", part));
    declare(
        "public abstract static sealed class %s { %s public long %s() { return cents; } }"
            .formatted(name, fields(members, "", none -> ""), method));
    declare(
        "public static final class %sSub extends %1$s { %s public long %s() { return -super.%3$s(); } %s }"
            .formatted(
                name,
                oneOf("", "private String cents = \"own\";"),
                method,
                "static %s of(%s) { %1$s made = new %1$sSub(); %s return made; }"
                    .formatted(
                        name, join(members, Member::declaration), assignments("made", members))));
    return created(name, name + "Sub.of", members);
  }

  private Type withInterface(Type part) {
    String name = newName();
    List<Member> members =
        List.of(
            new Member("discount", of("Discount", "null", "Discount.NONE", "new Percent(20)")),
            new Member("part", part));
    declare(
        "public static class %s { private Discount discount %s; private %s part; %s }"
            .formatted(name, oneOf("", "= Discount.NONE"), part.name(), factory(name, members)));
    return doubtful(created(name, name + ".of", members));
  }

  private Type withFinalCollection(Type item) {
    String name = newName();
    String sorted = oneOf("Set", "SortedSet", "TreeSet") + "<String>";
    declare(
        """
        public static class %1$s {
          private final List<%2$s> items = new ArrayList<>();
          private final %3$s tags = new TreeSet<>(Comparator.<String>reverseOrder());
          %4$s
          static %1$s of(List<%2$s> items, String... tags) {
            %1$s made = new %1$s(); made.items.addAll(items); made.tags.addAll(list(tags)); return made;
          }
        }"""
            .formatted(
                name,
                item.name(),
                sorted,
                oneOf(
                    "",
                    "public %s getTags() { return tags; }".formatted(sorted),
                    "public List<%s> getItems() { return Collections.unmodifiableList(items); }"
                        .formatted(item.name()))));
    return new Type(
        name,
        () ->
            "%s.of(%s%s)"
                .formatted(name, list(item, random.nextInt(3)), oneOf("", ", \"a\", \"b\"")),
        item.travels());
  }

  /** A property whose field has another name, and a further field that may hold the same value. */
  private Type withTwin(Type part) {
    String name = newName();
    declare(
        """
        public static class %1$s {
          private %2$s mBilling, shipping;
          public %2$s getBilling() { return mBilling; }
          public void setBilling(%2$s billing) { mBilling = billing; }
          static %1$s of(%2$s billing, %2$s shipping, boolean same) {
            %1$s made = new %1$s(); made.mBilling = billing; made.shipping = same ? billing : shipping; return made;
          }
        }"""
            .formatted(name, part.name()));
    return new Type(
        name,
        () -> "%s.of(%s, %s, %s)".formatted(name, part.value(), part.value(), random.nextBoolean()),
        part.travels());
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
        content.travels());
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
        doubtful(any));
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
