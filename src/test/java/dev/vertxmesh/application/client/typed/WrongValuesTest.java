package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonPOJOBuilder;
import io.vertx.core.Future;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Time;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TimeZone;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import javax.xml.datatype.DatatypeFactory;
import javax.xml.datatype.XMLGregorianCalendar;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** A value that would turn into another fails its call, and the ordinary ones beside it arrive. */
class WrongValuesTest extends ValuesTestBase {

  interface Calls {
    Future<Money> money(Money value);

    Future<Order> order(Order value);

    Future<Fee> fee(Fee value);

    Future<Payment> payment(Payment value);

    Future<Built> built(Built value);

    Future<Lenient> lenient(Lenient value);

    Future<Sparse> sparse(Sparse value);

    Future<Flat> flat(Flat value);

    Future<Range> range(Range value);

    Future<XMLGregorianCalendar> day(XMLGregorianCalendar value);

    Future<Calendar> calendar(Calendar value);

    Future<List<Path>> paths(List<Path> value);

    Future<Map.Entry<String, File>> file(Map.Entry<String, File> value);

    Future<Pattern> pattern(Pattern value);

    Future<Shift> shift(Shift value);

    Future<Map<Locale, TimeZone>> zones(Map<Locale, TimeZone> value);

    Future<Failed> failed(Failed value);

    Future<List<Number>> numbers(List<Number> value);

    Future<Lazy> lazy(Lazy value);

    Future<Basket> basket(Basket value);
  }

  WrongValuesTest() {
    super(Calls.class);
  }

  private static void assertFails(ThrowingCallable call, String... message) {
    assertThatIllegalArgumentException().isThrownBy(call).withMessageContainingAll(message);
  }

  /** Its field was named {@code cents}. */
  static final class Money {
    private final long amount;

    Money(long amount) {
      if (amount < 0) {
        throw new IllegalArgumentException("a negative amount");
      }
      this.amount = amount;
    }

    public long getCents() {
      return amount;
    }
  }

  record Line(@JsonAlias("price") long cents, String sku) {}

  record Order(List<Line> lines, Map<String, Object> notes, int count) {
    public boolean isEmpty() {
      return lines.isEmpty();
    }
  }

  sealed interface Payment {}

  record Card(Line line, long cents) implements Payment {}

  @JsonDeserialize(builder = Built.Builder.class)
  record Built(long cents) {
    @JsonPOJOBuilder(withPrefix = "")
    static final class Builder {
      private long cents;

      Builder cents(long value) {
        cents = value;
        return this;
      }

      Built build() {
        return new Built(cents);
      }
    }
  }

  @Test
  void unknownFieldBesideAMissingPrimitiveIsRefused() {
    assertFails(() -> fromProxy("money", "{'value':1200}"), "'value'", "'amount'", "@JsonProperty");
    assertFails(() -> fromProxy("money", "{'cents':1200}"), "'cents'", "'amount'");
    assertFails(() -> receive("money", "{'amont':1200}"), "'amont'", "'amount'");
    assertFails(() -> receive("order", "{'lines':[{'cent':1200}]}"), "at /lines/0", "'cent'");
    assertFails(
        () -> receive("order", "{'lines':[{'cents':1}],'notes':{'count':1},'cont':{'count':1}}"),
        "'cont'");
    assertFails(() -> fromProxy("payment", "{'@type':'Card','cent':1200}"), "'cent'");
    assertFails(
        () -> fromProxy("payment", "{'line':{'cents':1},'@type':'Card','cent':1200}"), "'cent'");
    assertFails(() -> fromProxy("built", "{'cent':1200}"), "'cent'");
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Lenient(long cents) {}

  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  record Sparse(long cents) {}

  static final class Flat {
    public int count;
    @JsonUnwrapped public Range range;
  }

  @Test
  void eitherAloneIsAllowed() {
    Order empty = new Order(List.of(), null, 0);

    assertThat(fromProxy("order", "{'lines':[],'empty':true}")).isEqualTo(empty);
    assertThat(fromProxy("order", "{'added':{'a':{}},'lines':[],'count':0}")).isEqualTo(empty);
    assertThat(receive("order", "{'lines':[{'price':3,'added':1},{}],'notes':{'a':1}}"))
        .isEqualTo(new Order(List.of(new Line(3, null), new Line(0, null)), Map.of("a", 1), 0));
    assertThat(fromProxy("payment", "{'line':{'cents':1,'added':1},'@type':'Card'}"))
        .isEqualTo(new Card(new Line(1, null), 0));
    assertThat(receive("lenient", "{'added':1}")).isEqualTo(new Lenient(0));
    assertThat(fromProxy("sparse", "{'added':1}")).isEqualTo(new Sparse(0));
    assertThat(((Flat) receive("flat", "{'max':5}")).range.max).isEqualTo(5);
  }

  /** Its setters refuse the initial values of its fields, and depend on each other. */
  static final class Range {
    private int min;
    private int max;
    private String unit;

    public int getMin() {
      return min;
    }

    public void setMin(int value) {
      if (value <= 0 || value > max) {
        throw new IllegalArgumentException("out of range");
      }
      min = value;
    }

    public int getMax() {
      return max;
    }

    public void setMax(int value) {
      max = value;
    }

    public String getUnit() {
      return unit;
    }

    public void setUnit(String value) {
      unit = Objects.requireNonNull(value);
    }
  }

  @Test
  void setterOrConstructorThatRefusesAValueFailsTheCall() {
    Range range = new Range();
    assertArrives("range", range);
    range.setMax(5);
    range.setMin(3);
    assertArrives("range", range, "{'min':3,'max':5,'unit':null}");

    assertFails(() -> fromProxy("range", "{'min':-3,'max':5}"), "out of range");
    assertFails(() -> fromProxy("money", "{'amount':-3}"), "a negative amount");
  }

  record Fee(String reason, int cents) {
    Fee {
      if (cents < 0) {
        throw new IllegalArgumentException("a negative fee");
      }
    }
  }

  @Test
  void flatRecordFollowsTheSameRules() {
    assertArrives("fee", new Fee("late", 1200), "{'reason':'late','cents':1200}");
    assertArrives("fee", new Fee(null, 0), "{'reason':null,'cents':0}");
    assertThat(receive("fee", "{'reason':1}")).isEqualTo(new Fee("1", 0));
    assertFails(() -> receive("fee", "{'cent':1200}"), "'cent'");
    assertFails(() -> receive("fee", "{'cents':-3}"), "a negative fee");
    assertFails(() -> receive("fee", "{'cents':4294967296}"), "at /cents");
  }

  record Failed(Exception reason) {}

  record Shift(Time begin) {}

  @Test
  void classOfTheJdkArrivesOnlyIfItsCopyIsEqual() throws Exception {
    Path absolute = Path.of("a").toAbsolutePath();
    Calendar utc = Calendar.getInstance(TimeZone.getTimeZone("UTC"));
    Map<Locale, TimeZone> zones = Map.of(Locale.GERMANY, TimeZone.getTimeZone("Europe/Berlin"));

    assertThat(copy("paths", List.of(absolute))).isEqualTo(List.of(absolute));
    assertThat(copy("calendar", utc)).isEqualTo(utc);
    assertThat(copy("zones", zones)).isEqualTo(zones);
    assertThat(copy("pattern", Pattern.compile("(?i)a"))).hasToString("(?i)a");
    assertArrives("shift", new Shift(Time.valueOf("12:30:00")));
    assertThat(((Failed) copy("failed", new Failed(new Exception("a")))).reason()).hasMessage("a");

    String changed = "would arrive changed";
    DatatypeFactory xml = DatatypeFactory.newInstance();
    XMLGregorianCalendar noon = xml.newXMLGregorianCalendar("2030-05-01T12:00:00Z");
    assertThat(copy("day", noon)).isEqualTo(noon);
    for (String text :
        List.of(
            "2030-05-01+02:00",
            "2030-05-01Z",
            "2030-05-01T12:00:00+02:00",
            "2030-05-01T12:00:00")) {
      assertRefused("day", xml.newXMLGregorianCalendar(text), changed);
    }
    assertRefused("calendar", Calendar.getInstance(TimeZone.getTimeZone("Asia/Tokyo")), changed);
    assertRefused("paths", List.of(Path.of("a")), changed, "send its text");
    assertRefused("file", Map.entry("a", new File("a")), changed);
    assertRefused("pattern", Pattern.compile("a", Pattern.CASE_INSENSITIVE), changed);
    assertRefused("shift", new Shift(new Time(1_700_000_000_123L)), changed);
    assertRefused("failed", new Failed(new IOException("a")), "at /reason", changed);
    assertRefused("failed", new Failed(new Exception("a", new SQLException("b"))), changed);
  }

  @Test
  void decimalInANumberKeepsItsDigits() {
    assertArrives(
        "numbers", List.of(new BigDecimal("12345678901234567.89"), Double.NEGATIVE_INFINITY, 0.5));
  }

  /** What Lombok generates for {@code @Getter(lazy = true)}. */
  static final class Lazy {
    public long cents;
    private final AtomicReference<Object> total = new AtomicReference<>();
    private final AtomicReference<Object> lines = new AtomicReference<>();
    private final AtomicReference<Object> note = new AtomicReference<>();

    public long getTotal() {
      total.compareAndSet(null, cents);
      return (Long) total.get();
    }

    Line[] getLines() {
      lines.compareAndSet(null, new Line[] {new Line(cents, "tea")});
      return (Line[]) lines.get();
    }

    public String getNote() {
      note.compareAndSet(null, note);
      return null;
    }
  }

  @Test
  void lazyGetterKeepsItsType() {
    Lazy lazy = new Lazy();
    lazy.cents = 1200;
    Line[] lines = lazy.getLines();

    Lazy copy = (Lazy) copy("lazy", lazy);

    assertThat(copy.getTotal()).isEqualTo(1200);
    assertThat(copy.getLines()).isEqualTo(lines);
    assertThat(copy.getNote()).isNull();
    assertThat(((Lazy) receive("lazy", "{'total':3}")).getTotal()).isEqualTo(3);
  }

  static class Basket {
    public List<String> items = List.of();

    public String getFirst() {
      return items.get(0);
    }

    public List<String> getFirstTwo() {
      return items.subList(0, 2);
    }

    public Path getFolder() {
      return Path.of("baskets");
    }
  }

  @Test
  void whatCarriesNoStateRefusesNoValue() {
    Basket named =
        new Basket() {
          @Override
          public String toString() {
            return "a basket";
          }
        };

    assertArrives("basket", new Basket());
    assertThat(copy("basket", named)).isExactlyInstanceOf(Basket.class);
    assertArrives("order", new Order(null, null, 1), "{'lines':null,'notes':null,'count':1}");
  }

  /** The owner of the values is of another project, so they count as helpers of a library. */
  @Test
  void helpersDifferByTheirTextsButNotByTheirIdentities() {
    class Sender {
      private final String address;
      private final Object part = new Object();

      Sender(String address) {
        this.address = address;
      }

      @Override
      public String toString() {
        return super.toString() + "[" + address + ", " + part + "]";
      }
    }

    assertThat(Likeness.areAlike("", new Sender("Ada@a.org"), new Sender("Ada@a.org"))).isTrue();
    assertThat(Likeness.areAlike("", new Sender("Ada@a.org"), new Sender("Ada@b.org"))).isFalse();
  }
}
