package dev.vertxmesh.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingTypeTest {
  private static final long LONGEST_MILLISECONDS = 8760L * 3600 * 1000;

  @ParameterizedTest
  @CsvSource({"1ms,1", "250ms,250", "10s,10000", "2m,120000", "1h,3600000", "8760h,31536000000"})
  void durationsHaveAUnit(String text, long milliseconds) {
    assertThat(SettingType.duration().parser().apply(text))
        .isEqualTo(Duration.ofMillis(milliseconds));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "0s", "0ms", "off"})
  void zeroDisablesASettingThatCanBeDisabled(String text) {
    assertThat(SettingType.durationOrOff().parser().apply(text)).isZero();
    assertRefused(SettingType.duration(), text, "cannot be turned off");
  }

  @ParameterizedTest
  @CsvSource({
    "10 s,10000",
    "10S,10000",
    "90sec,90000",
    "1m30s,90000",
    "1 min 30 s,90000",
    "PT1M30S,90000",
    "1.5s,1500",
    "2 hours,7200000",
    "1d,86400000",
    "250\u00a0ms,250",
    "0.1ms,1"
  })
  @DisplayName("durations are read as people write them")
  void otherDurations(String text, long milliseconds) {
    assertThat(SettingType.duration().parser().apply(text))
        .isEqualTo(Duration.ofMillis(milliseconds));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "s", "-1s", "1,5s", "10 parsecs", "s10", "1m30", "1 month"})
  void invalidDurationsAreRefused(String text) {
    assertRefused(SettingType.durationOrOff(), text, "number followed by ms, s, m or h");
  }

  @ParameterizedTest
  @CsvSource({"0,0", "1,1ms", "999,999ms", "1000,1s", "13500,13.5s", "1250,1.25s", "76000,76s"})
  @DisplayName("a computed duration is written in seconds, with a fraction")
  void spoken(long millis, String text) {
    assertThat(DurationText.formatForDisplay(Duration.ofMillis(millis))).isEqualTo(text);
  }

  @Test
  void aDurationWithoutUnitIsRefusedWithAHint() {
    assertRefused(SettingType.duration(), "10", "no unit; write 10s for seconds or 10ms");
  }

  @ParameterizedTest
  @ValueSource(strings = {"8761h", "31536000001ms", "999999999999h"})
  void aDurationAboveAYearIsRefused(String text) {
    assertRefused(SettingType.duration(), text, "longer than 8760h");
  }

  @Property(tries = 300)
  void aFormattedDurationParsesToItself(
      @ForAll @LongRange(max = LONGEST_MILLISECONDS) long milliseconds) {
    Duration duration = Duration.ofMillis(milliseconds);
    assertThat(DurationText.parseOrZero(DurationText.format(duration))).isEqualTo(duration);
  }

  @Test
  void wholeNumbersKeepTheirBounds() {
    SettingType<Integer> type = SettingType.integer(1, 256);
    assertThat(type.parser().apply("1")).isEqualTo(1);
    assertThat(type.parser().apply("256")).isEqualTo(256);
    assertRefused(type, "0", "below 1");
    assertRefused(type, "-3", "below 1");
    assertRefused(type, "257", "above 256");
    assertRefused(type, "99999999999", "above 256");
    assertRefused(type, "many", "not a whole number");
    assertRefused(type, "", "not a whole number");
  }

  @ParameterizedTest
  @CsvSource({
    "true,true",
    "TRUE,true",
    "yes,true",
    "on,true",
    "False,false",
    "no,false",
    "0,false"
  })
  void booleansAreReadAsPeopleWriteThem(String text, boolean value) {
    assertThat(SettingType.bool().parser().apply(text)).isEqualTo(value);
    assertRefused(SettingType.bool(), text + "?", "not one of the allowed values");
  }

  @Test
  void choicesAreShownInLowerCaseAndReadInAnyCase() {
    SettingType<MeshSettings.HangAction> type = SettingType.oneOf(MeshSettings.HangAction.class);
    assertThat(type.parser().apply("end-proc")).isEqualTo(MeshSettings.HangAction.END_PROC);
    assertThat(type.accepts()).isEqualTo("report or end-proc");
    assertThat(type.parser().apply("END_PROC")).isEqualTo(MeshSettings.HangAction.END_PROC);
    assertRefused(type, "end", "not one of the allowed values");
  }

  @Test
  void listsAreSeparatedByCommas() {
    SettingType<List<String>> type = SettingType.list("words", Pattern.compile("\\w+"), "a,b");
    assertThat(type.parser().apply("one, two,three")).containsExactly("one", "two", "three");
    assertThat(type.parser().apply("")).isEmpty();
    assertThat(type.parser().apply("one , two,")).containsExactly("one", "two");
    assertRefused(type, "one,t/o", "\"t/o\" cannot be in a list of words");
  }

  @ParameterizedTest
  @CsvSource({
    "1B,1",
    "64kB,65536",
    "64KB,65536",
    "10MB,10485760",
    "1GB,1073741824",
    "8 MB,8388608",
    "8mb,8388608",
    "8M,8388608",
    "1GiB,1073741824",
    "2k,2048"
  })
  void sizesHaveAUnit(String text, long bytes) {
    assertThat(SettingType.bytes().parser().apply(text)).isEqualTo(bytes);
  }

  @Test
  @DisplayName("a size is refused without a unit, at zero, and above 1048576GB")
  void badSizes() {
    assertRefused(SettingType.bytes(), "10", "no unit; write 10B for bytes or 10MB");
    assertRefused(SettingType.bytes(), "10 miles", "followed by B, kB, MB or GB");
    assertRefused(SettingType.bytes(), "0MB", "out of range");
    assertRefused(SettingType.bytes(), "1048577GB", "out of range");
  }

  private static void assertRefused(SettingType<?> type, String text, String reason) {
    assertThatThrownBy(() -> type.parser().apply(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }
}
