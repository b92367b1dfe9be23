package dev.muster.entities.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.cronutils.model.Cron;
import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class RecurrenceTest {
    /** Just before Friday, January 1. */
    private static final Instant NEW_YEAR = Instant.parse("2026-12-31T23:59:59.500Z");
    /** The parser of earlier releases. */
    private static final CronParser LEGACY = new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            0 6 * * SUN-THU;     3 4 5 6 7 10
            0 6 * * 7-4;         3 4 5 6 7 10
            0 6 * * sun-Sat;     1 2 3 4 5 6
            0 6 * * fri-sun;     1 2 3 8 9 10
            0 6 * * 5-0;         1 2 3 8 9 10
            0 6 * * 0;           3 10 17 24 31 7
            0 6 * * 7;           3 10 17 24 31 7
            0 6 * * SUN-SUN;     3 10 17 24 31 7
            0 6 * * mon-fri/2;   1 4 6 8 11 13
            0 6 10-20/5,31 * *;  10 15 20 31 10 15
            0 6 1,15 * MON;      1 4 11 15 18 25
            0 6 1-31/2 * MON;    1 3 4 5 7 9
            0 6 */2 * MON;       11 25 1 15 1 15
            0 6 1-7 * */7;       3 7 7 4 2 6
            0 6 30 2 */7;        7 14 21 28 6 13
            """)
    void matches_the_days_that_its_day_fields_select(String cron, String days) {
        Stream<String> matched =
                times(stored(cron, ZoneOffset.UTC), NEW_YEAR, 6).stream().map(time -> "" + dayOf(time));

        assertThat(matched).containsExactly(days.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            @yearly;                   0 0 1 1 *
            @annually;                 0 0 1 1 *
            @monthly;                  0 0 1 * *
            @weekly;                   0 0 * * 0
            @daily;                    0 0 * * *
            @MIDNIGHT;                 0 0 * * *
            @hourly;                   0 * * * *
            */60 */24 * * *;           0 0 * * *
            0 6 1 feb-Apr,DEC SUN-THU; 0 6 1 2-4,12 0-4
            0 6 * * 2-5/7;             0 6 * * 2
            0 6-8- */2/ * *;           0 6-8 */2 * *
            0 6 * * 0-7/7;             0 6 * * 0
            5/20 /6 * * *;             5,25,45 0,6,12,18 * * *
            0|30 6|7 * * *;            0 6 * * * || 30 7 * * *
            """)
    void both_this_release_and_earlier_ones_read_the_stored_form_as_meant(String cron, String meaning) {
        String text = Recurrence.fromCron(cron, ZoneOffset.UTC, NEW_YEAR).toStoredText();

        List<Instant> expected = legacyTimes(meaning, 20);
        assertThat(times(Recurrence.fromStoredText(text), NEW_YEAR, 20)).isEqualTo(expected);
        assertThat(legacyTimes(text.substring(text.indexOf(' ') + 1), 20)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0 6 */2 * MON", "0 6 5 * */2", "0 6 *,5 * 1", "0 6 * * FRI-SUN", "0 6 * * * || 5 7 1 * *"})
    void a_reminder_that_an_earlier_release_stored_keeps_its_times(String cron) {
        Recurrence stored = Recurrence.fromStoredText("Z " + LEGACY.parse(cron).asString());

        assertThat(times(stored, NEW_YEAR, 40)).isEqualTo(legacyTimes(cron, 40));
    }

    @Test
    void an_earlier_release_misses_no_time_of_a_rule_that_needs_both_day_fields() {
        Recurrence recurrence = stored("0 6 */2 * MON", ZoneOffset.UTC);

        assertThat(legacyTimes(recurrence.toStoredText().substring("Z ".length()), 60))
                .containsAll(times(recurrence, NEW_YEAR, 5));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            Europe/Berlin;       30 2 * * *;   2027-03-27T12:00Z; 2027-03-28T03:00+02:00 2027-03-29T02:30+02:00
            Europe/Berlin;       0,30 2 * * *; 2027-03-27T12:00Z; 2027-03-28T03:00+02:00 2027-03-29T02:00+02:00
            Europe/Berlin;       30 2 * * *;   2027-10-30T12:00Z; 2027-10-31T02:30+02:00 2027-11-01T02:30+01:00
            Europe/Berlin;       30 2 * * *;   2027-10-31T01:10Z; 2027-11-01T02:30+01:00
            America/Santiago;    @daily;       2024-09-07T12:00Z; 2024-09-08T01:00-03:00 2024-09-09T00:00-03:00
            Australia/Lord_Howe; 15 2 * * *;   2024-10-05T00:00Z; 2024-10-06T02:30+11:00 2024-10-07T02:15+11:00
            Europe/Berlin;       30 * * * *;   2027-03-28T00:00Z; 2027-03-28T01:30+01:00 2027-03-28T03:30+02:00
            Europe/Berlin;       */30 2 * * *; 2027-03-27T12:00Z; 2027-03-29T02:00+02:00
            Europe/Berlin;       @hourly;      2027-10-30T23:30Z; 2027-10-31T02:00+02:00 2027-10-31T02:00+01:00
            Australia/Lord_Howe; 45 * * * *;   2024-04-06T14:00Z; 2024-04-07T01:45+11:00 2024-04-07T01:45+10:30
            """)
    void handles_a_clock_change_as_cron_does(ZoneId zone, String cron, OffsetDateTime from, String times) {
        List<Instant> expected = Stream.of(times.split(" ", -1))
                .map(time -> OffsetDateTime.parse(time).toInstant())
                .toList();

        assertThat(times(stored(cron, zone), from.toInstant(), expected.size())).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Europe/Berlin", "America/Santiago", "America/Havana", "Australia/Lord_Howe"})
    void every_fixed_time_fires_once_a_day_across_both_clock_changes(ZoneId zone) {
        ZoneOffsetTransition first = zone.getRules().nextTransition(Instant.parse("2024-01-01T00:00:00Z"));
        for (ZoneOffsetTransition change : List.of(first, zone.getRules().nextTransition(first.getInstant()))) {
            LocalDate day = change.getDateTimeBefore().toLocalDate().minusDays(2);
            Instant from = day.atStartOfDay(zone).toInstant().minusSeconds(1);
            for (int minute = 0; minute < 24 * 60; minute += 15) {
                String cron = minute % 60 + " " + minute / 60 + " * * *";

                assertThat(times(stored(cron, zone), from, 5))
                        .as("%s at %s", cron, change)
                        .map(time -> LocalDate.ofInstant(time, zone))
                        .isEqualTo(day.datesUntil(day.plusDays(5)).toList());
            }
        }
    }

    @Test
    void finds_a_date_that_is_forty_years_away() {
        Instant leapSunday = Instant.parse("2088-02-29T00:00:00Z");

        assertThat(stored("0 0 29 2 */7", ZoneOffset.UTC).nextAfter(leapSunday)).isEqualTo("2128-02-29T00:00:00Z");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tr-TR", "ar-EG", "th-TH-u-nu-thai"})
    void the_default_locale_has_no_effect(String language) {
        Locale before = Locale.getDefault();
        Locale.setDefault(Locale.forLanguageTag(language));
        try {
            assertThat(stored("*/5 1-3 * apr mon-fri", ZoneOffset.UTC).toStoredText())
                    .isEqualTo("Z */5 1-3 * 4 1-5");
            assertThat(stored("@DAILY", ZoneOffset.UTC).toStoredText()).isEqualTo("Z 0 0 * * *");
        } finally {
            Locale.setDefault(before);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            0 6 30 2 *;       never matches
            * * 31 4,6 *;     never matches
            0 0 6 * * *;      must have 5 fields, but has 6
            60 6 * * *;       the minute must be a number from 0 to 59
            0 6 ? * MON;      the day of month must be a number from 1 to 31
            0 6 * * MONDAY;   or one of SUN, MON
            0 22-2 * * *;     a range of the hour must ascend
            */0 * * * *;      a step of the minute must be a number from 1 to 60
            */90 * * * *;     a step of the minute must be a number from 1 to 60
            0|1 1|2|3 * * *;  the same number of alternatives
            ||;               must have 5 fields
            @reboot;          the nicknames are
            """)
    void rejects_an_invalid_expression_with_the_reason(String cron, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Recurrence.fromCron(cron, ZoneId.of("Europe/Berlin"), NEW_YEAR))
                .withMessageContainingAll("[" + cron + "]", reason);
    }

    private static Recurrence stored(String cron, ZoneId zone) {
        return Recurrence.fromStoredText(
                Recurrence.fromCron(cron, zone, NEW_YEAR).toStoredText());
    }

    private static int dayOf(Instant time) {
        return time.atZone(ZoneOffset.UTC).getDayOfMonth();
    }

    private static List<Instant> times(Recurrence recurrence, Instant from, int count) {
        return Stream.iterate(recurrence.nextAfter(from), recurrence::nextAfter)
                .limit(count)
                .toList();
    }

    private static List<Instant> legacyTimes(String text, int count) {
        Cron cron = LEGACY.parse(text);
        return Stream.iterate(
                        NEW_YEAR,
                        time -> ExecutionTime.forCron(cron)
                                .nextExecution(time.atZone(ZoneOffset.UTC))
                                .orElseThrow()
                                .toInstant())
                .skip(1)
                .limit(count)
                .toList();
    }
}
