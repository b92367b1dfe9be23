package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.json.JsonCodec;
import java.sql.Date;
import java.sql.Time;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TimeZone;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Isolated("It changes the default time zone")
@SuppressWarnings("JavaUtilDate") // These classes are under test.
class LocalSqlValuesTest {
    private static final TypeCodec CODEC = TypeCodec.of(Invoice.class);

    private final TimeZone originalZone = TimeZone.getDefault();

    record Invoice(Date due, Time opens, Map<Date, String> notes) {
        static Invoice dueOn(String day) {
            return new Invoice(Date.valueOf(day), Time.valueOf("09:30:00"), Map.of(Date.valueOf(day), "note"));
        }
    }

    /** Has the encoding that earlier releases gave to an invoice. */
    record Instants(Instant due, Instant opens, Map<Instant, String> notes) {
        static Instants of(Invoice invoice) {
            Instant due = Instant.ofEpochMilli(invoice.due().getTime());
            return new Instants(due, Instant.ofEpochMilli(invoice.opens().getTime()), Map.of(due, "note"));
        }
    }

    @AfterEach
    void restoreZone() {
        TimeZone.setDefault(originalZone);
    }

    @ParameterizedTest
    @CsvSource({
        "Europe/Berlin, UTC, 2026-03-01",
        "UTC, America/New_York, 2026-03-01",
        "Pacific/Kiritimati, Pacific/Pago_Pago, 9999-12-31",
        "Europe/Berlin, America/Sao_Paulo, 2018-11-04", // That day had no midnight there.
        "Africa/Monrovia, Asia/Kolkata, 1950-06-01", // The offset had seconds.
        "Europe/Berlin, America/New_York, 0001-01-01"
    })
    void a_local_value_is_the_same_in_another_zone(String writerZone, String readerZone, String day) {
        useZone(writerZone);
        Cbor stored = CODEC.encode(Invoice.dueOn(day));
        useZone(readerZone);

        assertThat(CODEC.decode(stored)).isEqualTo(Invoice.dueOn(day));
    }

    @Test
    void a_value_with_a_time_of_day_keeps_its_milliseconds() {
        useZone("Europe/Berlin");
        long inRepeatedHour = Instant.parse("2026-10-25T00:30:00.123Z").toEpochMilli();
        Invoice invoice = new Invoice(new Date(inRepeatedHour), new Time(inRepeatedHour), Map.of());

        assertThat(CODEC.decode(CODEC.encode(invoice))).isEqualTo(invoice);
    }

    @Test
    void a_value_from_an_earlier_release_keeps_its_instant() {
        useZone("Europe/Berlin");
        Invoice invoice = Invoice.dueOn("2026-03-01");

        assertThat(CODEC.decode(TypeCodec.of(Instants.class).encode(Instants.of(invoice))))
                .isEqualTo(invoice);
    }

    @Test
    void a_reader_that_declares_an_instant_gets_the_instant() {
        useZone("Europe/Berlin");
        Invoice invoice = Invoice.dueOn("2026-03-01");

        assertThat(TypeCodec.of(Instants.class).decode(CODEC.encode(invoice))).isEqualTo(Instants.of(invoice));
    }

    @Test
    void the_bytes_that_identify_a_value_are_those_of_earlier_releases() {
        useZone("Europe/Berlin");
        Invoice invoice = Invoice.dueOn("2026-03-01");

        assertThat(CanonicalEncoding.encode(CODEC, invoice))
                .isEqualTo(CanonicalEncoding.encode(TypeCodec.of(Instants.class), Instants.of(invoice)));
    }

    @Test
    void a_client_in_another_zone_gets_the_local_value() {
        JsonCodec json = new JsonCodec(CODEC);
        useZone("Europe/Berlin");
        byte[] reply = json.write(Invoice.dueOn("2026-03-01"), JsonDirection.REPLY);
        useZone("America/New_York");

        assertThat(new String(reply, UTF_8)).contains("\"due\":\"2026-03-01T00:00:00+01:00\"");
        assertThat(Objects.requireNonNull(json.readLeniently(reply))).isEqualTo(Invoice.dueOn("2026-03-01"));
    }

    private static void useZone(String id) {
        TimeZone.setDefault(TimeZone.getTimeZone(id));
    }
}
