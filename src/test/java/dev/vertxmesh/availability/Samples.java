package dev.vertxmesh.availability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.vertxmesh.MeshContext;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** An interface with every kind of value, each of which comes back. */
public interface Samples {

  record Line(String text, long count, Optional<Instant> due) {}

  record Empty() {}

  record Order(
      List<Line> lines,
      Map<LocalDate, Set<Long>> byDay,
      BigDecimal amount,
      BigInteger large,
      ZonedDateTime zoned,
      OffsetDateTime offset,
      Duration duration,
      ZoneId zone,
      DayOfWeek day,
      UUID id,
      JsonObject json,
      JsonArray array,
      Buffer bytes,
      float ratio,
      double limit,
      char letter,
      Empty empty,
      String missing) {}

  Future<Order> order(Order order);

  Future<List<Line>> lines(List<? extends Line> lines);

  Future<Optional<Line>> optional(Optional<Line> line);

  Future<JsonObject> json(JsonObject json);

  Future<Buffer> bytes(Buffer bytes);

  Future<Instant> time(Instant time);

  Future<Long> sum(long first, int second, short third);

  Future<Float> ratio(float ratio);

  Future<Void> nothing();

  /** Calls each method, and compares the result with the argument. Blocks. */
  static void assertEqualValues(Samples samples) {
    Instant now = Instant.parse("2030-01-02T03:04:05.123456789Z");
    Line line = new Line("naïve \"𝄞\"", Long.MAX_VALUE, Optional.of(now));
    List<Line> lines = Arrays.asList(line, null, new Line(null, 1, Optional.empty()));
    Buffer bytes = Buffer.buffer(new byte[] {-1, -2, 0, 62});
    JsonObject json =
        JsonObject.of("a", JsonArray.of(1, 2.5, JsonObject.of("b", null)), "c", now, "d", bytes);
    Order order =
        new Order(
            lines,
            Map.of(LocalDate.of(2030, 1, 2), Set.of(1L, 2L)),
            new BigDecimal("12345678901234567890.10"),
            BigInteger.TEN.pow(30),
            now.atZone(ZoneId.of("Europe/Paris")),
            OffsetDateTime.parse("2030-01-02T03:04+05:30"),
            Duration.ofNanos(1),
            ZoneId.of("Asia/Tokyo"),
            DayOfWeek.MONDAY,
            UUID.randomUUID(),
            json,
            JsonArray.of("x", 1),
            bytes,
            0.1f,
            Double.POSITIVE_INFINITY,
            'é',
            new Empty(),
            null);

    assertThat(samples.order(order).await()).isEqualTo(order);
    assertThat(samples.order(null).await()).isNull();
    assertThat(samples.lines(lines).await()).isEqualTo(lines);
    assertThat(samples.optional(Optional.of(line)).await()).contains(line);
    assertThat(samples.optional(Optional.empty()).await()).isEmpty();
    assertThat(samples.json(json).await()).isEqualTo(json).isNotSameAs(json);
    assertThat(samples.bytes(bytes).await()).isEqualTo(bytes);
    assertThat(samples.time(now).await()).isEqualTo(now);
    assertThat(samples.sum(1, 2, (short) 3).await()).isEqualTo(6L);
    assertThat(samples.ratio(0.1f).await()).isEqualTo(0.1f);
    assertThat(samples.nothing().await()).isNull();
  }

  /** Returns each argument. */
  final class Verticle extends VerticleBase implements Samples {

    @Override
    public Future<?> start() {
      return MeshContext.of(context).serve(Samples.class, this);
    }

    @Override
    public Future<Order> order(Order order) {
      return Future.succeededFuture(order);
    }

    @Override
    public Future<List<Line>> lines(List<? extends Line> lines) {
      return Future.succeededFuture(lines.stream().map(Line.class::cast).toList());
    }

    @Override
    public Future<Optional<Line>> optional(Optional<Line> line) {
      return Future.succeededFuture(line);
    }

    @Override
    public Future<JsonObject> json(JsonObject json) {
      return Future.succeededFuture(json);
    }

    @Override
    public Future<Buffer> bytes(Buffer bytes) {
      return Future.succeededFuture(bytes);
    }

    @Override
    public Future<Instant> time(Instant time) {
      return vertx.timer(1).map(time);
    }

    @Override
    public Future<Long> sum(long first, int second, short third) {
      return Future.succeededFuture(first + second + third);
    }

    @Override
    public Future<Float> ratio(float ratio) {
      return Future.succeededFuture(ratio);
    }

    @Override
    public Future<Void> nothing() {
      return Future.succeededFuture();
    }
  }
}
