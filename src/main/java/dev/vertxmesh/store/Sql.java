package dev.vertxmesh.store;

import io.vertx.sqlclient.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/** Builds a statement from the templates of {@link Dialect}, and their parameters. */
final class Sql {

  private final StringBuilder template = new StringBuilder();
  private final List<Object> parameters = new ArrayList<>();
  private boolean recurring;

  static Sql of(String text, Object... values) {
    return new Sql().add(text, values);
  }

  /** The text of a column, which MySQL returns as the bytes of UTF-8; null for NULL. */
  static String text(Row row, int column) {
    return Objects.toString(row.getValue(column), null);
  }

  Sql add(String text, Object... values) {
    template.append(text);
    Collections.addAll(parameters, values);
    return this;
  }

  /** Lets {@code part} add each item, with the separator between them. */
  <T> Sql each(Iterable<T> items, String separator, Consumer<T> part) {
    String before = "";
    for (T item : items) {
      template.append(before);
      part.accept(item);
      before = separator;
    }
    return this;
  }

  /** Adds {@code IN} with a list that is not empty. */
  Sql in(Iterable<?> values) {
    return add(" IN (").each(values, ", ", value -> add("?", value)).add(")");
  }

  /** Marks a statement whose text takes only a few forms, so that it may stay prepared. */
  Sql recurring() {
    recurring = true;
    return this;
  }

  boolean isRecurring() {
    return recurring;
  }

  String template() {
    return template.toString();
  }

  List<Object> parameters() {
    return parameters;
  }
}
