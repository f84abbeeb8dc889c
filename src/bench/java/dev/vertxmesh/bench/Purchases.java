package dev.vertxmesh.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import com.fasterxml.jackson.module.paramnames.ParameterNamesModule;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import kotlin.Metadata;

/** The orders of {@link ValuesJob}, in each style of classes. All have the same JSON. */
final class Purchases {

  private static final ObjectMapper JACKSON =
      JsonMapper.builder()
          .addModules(new JavaTimeModule(), new ParameterNamesModule())
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          .build();

  enum Style {
    RECORDS("records"),
    BEANS("beans"),
    KOTLIN("Kotlin's classes");

    final String title;

    Style(String title) {
      this.title = title;
    }
  }

  /** Each method returns its argument. */
  interface Shop {
    default Future<Empty> empty(Empty nothing) {
      return Future.succeededFuture(nothing);
    }

    default Future<Order> records(Order order) {
      return Future.succeededFuture(order);
    }

    default Future<OrderBean> beans(OrderBean order) {
      return Future.succeededFuture(order);
    }

    default Future<OrderData> kotlin(OrderData order) {
      return Future.succeededFuture(order);
    }
  }

  record Empty() {}

  record Line(String sku, int quantity, long cents) {}

  record Order(UUID id, Instant placed, List<Line> lines) {}

  public static final class LineBean {
    private String sku;
    private int quantity;
    private long cents;

    public String getSku() {
      return sku;
    }

    public void setSku(String sku) {
      this.sku = sku;
    }

    public int getQuantity() {
      return quantity;
    }

    public void setQuantity(int quantity) {
      this.quantity = quantity;
    }

    public long getCents() {
      return cents;
    }

    public void setCents(long cents) {
      this.cents = cents;
    }
  }

  public static final class OrderBean {
    private UUID id;
    private Instant placed;
    private List<LineBean> lines;

    public UUID getId() {
      return id;
    }

    public void setId(UUID id) {
      this.id = id;
    }

    public Instant getPlaced() {
      return placed;
    }

    public void setPlaced(Instant placed) {
      this.placed = placed;
    }

    public List<LineBean> getLines() {
      return lines;
    }

    public void setLines(List<LineBean> lines) {
      this.lines = lines;
    }
  }

  /** Has the members that Kotlin compiles for a data class. */
  @Metadata
  public static final class LineData {
    private final String sku;
    private final int quantity;
    private final long cents;

    public LineData(String sku, int quantity, long cents) {
      this.sku = sku;
      this.quantity = quantity;
      this.cents = cents;
    }

    public String getSku() {
      return sku;
    }

    public String component1() {
      return sku;
    }

    public int getQuantity() {
      return quantity;
    }

    public int component2() {
      return quantity;
    }

    public long getCents() {
      return cents;
    }

    public long component3() {
      return cents;
    }
  }

  @Metadata
  public static final class OrderData {
    private final UUID id;
    private final Instant placed;
    private final List<LineData> lines;

    public OrderData(UUID id, Instant placed, List<LineData> lines) {
      this.id = id;
      this.placed = placed;
      this.lines = lines;
    }

    public UUID getId() {
      return id;
    }

    public UUID component1() {
      return id;
    }

    public Instant getPlaced() {
      return placed;
    }

    public Instant component2() {
      return placed;
    }

    public List<LineData> getLines() {
      return lines;
    }

    public List<LineData> component3() {
      return lines;
    }
  }

  private Purchases() {}

  static Order order(int lines) {
    return new Order(
        UUID.randomUUID(),
        Instant.now(),
        IntStream.range(0, lines)
            .mapToObj(line -> new Line("SKU-" + (10_000 + line), 1 + line % 5, 1_200L + line))
            .toList());
  }

  /** The call that sends and returns an order. */
  static Function<Shop, Future<?>> call(Style style, int lines) {
    Object order = order(style, lines);
    return switch (style) {
      case RECORDS -> shop -> shop.records((Order) order);
      case BEANS -> shop -> shop.beans((OrderBean) order);
      case KOTLIN -> shop -> shop.kotlin((OrderData) order);
    };
  }

  /** A call with an empty value, after Jackson has copied the order there and back. */
  static Function<Shop, Future<?>> floor(Style style, int lines) {
    Object order = order(style, lines);
    return shop -> {
      copy(copy(order));
      return shop.empty(new Empty());
    };
  }

  private static Object order(Style style, int lines) {
    Order order = order(lines);
    return switch (style) {
      case RECORDS -> order;
      case BEANS -> JACKSON.convertValue(order, OrderBean.class);
      case KOTLIN -> JACKSON.convertValue(order, OrderData.class);
    };
  }

  private static Object copy(Object order) {
    try {
      return JACKSON.readValue(JACKSON.writeValueAsBytes(order), order.getClass());
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }
}
