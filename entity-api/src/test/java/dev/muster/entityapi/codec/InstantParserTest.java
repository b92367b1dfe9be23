package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class InstantParserTest {
    private static final List<ChronoUnit> PRECISIONS =
            List.of(ChronoUnit.SECONDS, ChronoUnit.MILLIS, ChronoUnit.MICROS, ChronoUnit.NANOS);

    private final Random random = new Random(1);

    @Test
    void reads_what_an_instant_prints() {
        for (int i = 0; i < 10_000; i++) {
            Instant instant = randomInstant();

            assertThat(InstantParser.parse(instant.toString())).isEqualTo(instant);
        }
    }

    @Test
    void the_formatter_prints_what_an_instant_prints() {
        Instant endOfYear9999 = Instant.parse("+10000-01-01T00:00:00Z");
        List<Instant> instants = new ArrayList<>(List.of(
                Instant.MIN, Instant.EPOCH.minusNanos(1), Instant.EPOCH, endOfYear9999.minusNanos(1), endOfYear9999));
        for (int i = 0; i < 10_000; i++) {
            instants.add(randomInstant());
        }

        assertThat(instants)
                .allMatch(instant -> InstantFormatter.format(instant).equals(instant.toString()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "Z",
                "2030-01-01T24:00:00Z",
                "2016-12-31T23:59:60Z",
                "2030-02-29T00:00:00Z",
                "2030-01-01T00:00:00.Z",
                "2030-01-01T00:00:00.5Z",
                "2030-01-01T00:00:00.1234567891Z",
                "2030-01-01T00:00:00+01:00",
                "2030-01-01t00:00:00z",
                "0000-01-01T00:00:00Z",
                "+1000000000-12-31T23:59:59.999999999Z"
            })
    void agrees_with_the_jdk_on_unusual_texts(String text) {
        assertAgreesWithJdk(text);
    }

    @Test
    void agrees_with_the_jdk_on_damaged_texts() {
        String characters = "0123456789-+:.TZ /\u0663";
        for (int i = 0; i < 10_000; i++) {
            StringBuilder text = new StringBuilder(randomInstant().toString());
            int position = random.nextInt(text.length());
            String inserted = "" + characters.charAt(random.nextInt(characters.length()));
            text.replace(position, position + random.nextInt(2), random.nextInt(4) == 0 ? "" : inserted);

            assertAgreesWithJdk(text.toString());
        }
    }

    private Instant randomInstant() {
        return Instant.ofEpochSecond(
                        random.nextLong(-100_000_000_000L, 300_000_000_000L), random.nextInt(1_000_000_000))
                .truncatedTo(PRECISIONS.get(random.nextInt(PRECISIONS.size())));
    }

    private static void assertAgreesWithJdk(String text) {
        assertThat(outcomeOf(InstantParser::parse, text)).as(text).isEqualTo(outcomeOf(Instant::parse, text));
    }

    private static String outcomeOf(Function<String, Instant> parser, String text) {
        try {
            return parser.apply(text).toString();
        } catch (DateTimeException malformed) {
            return malformed.toString();
        }
    }
}
