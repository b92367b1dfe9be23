package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RetryAfterTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            30                               | PT30S
            ' 0 '                            | PT0S
            1.5                              | PT1.5S
            99999999999999999999999999       | PT1H
            Sun, 06 Nov 1994 08:49:37 GMT    | PT0S
            Sunday, 06-Nov-94 08:49:37 GMT   | PT0S
            Sun Nov  6 08:49:37 1994         | PT0S
            Fri, 31 Dec 9999 23:59:59 GMT    | PT1H
            -5                               | PT1S
            soon                             | PT1S
            ''                               | PT1S
                                             | PT1S
            """)
    void every_value_of_the_header_gives_a_pause(String header, Duration pause) {
        assertThat(RetryAfter.ofHeader(header).delay()).isEqualTo(pause);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"EEE, dd MMM uuuu HH:mm:ss 'GMT'", "EEEE, dd-MMM-uu HH:mm:ss 'GMT'", "EEE MMM ppd HH:mm:ss uuuu"
            })
    void a_date_gives_the_time_until_then(String form) {
        String date = DateTimeFormatter.ofPattern(form, Locale.US)
                .format(ZonedDateTime.now(ZoneOffset.UTC).plusMinutes(30));

        assertThat(RetryAfter.ofHeader(date).delay()).isBetween(Duration.ofMinutes(20), Duration.ofMinutes(30));
    }
}
