package dev.muster.samples.wallet;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.StringReader;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
@Tag("real-time")
class WalletDemoTest {
    @Test
    void every_payment_is_booked_in_order_or_becomes_a_dead_letter() throws Exception {
        ByteArrayOutputStream output = new ByteArrayOutputStream();

        WalletDemo.run(new BufferedReader(new StringReader("ann many\nann 7\n")), new PrintStream(output, true, UTF_8));

        List<String> lines =
                output.toString(UTF_8).replaceAll(" +", " ").lines().toList();
        assertThat(lines)
                .filteredOn(line -> line.startsWith("bookings"))
                .containsExactly(
                        "bookings ann {\"cents\":500,\"balance\":500}",
                        "bookings ann {\"cents\":-200,\"balance\":300}",
                        "bookings ann {\"cents\":7,\"balance\":307}");
        assertThat(lines)
                .filteredOn(line -> line.startsWith("failed-payments"))
                .containsExactlyInAnyOrder("failed-payments bob -50", "failed-payments ann many");
    }
}
