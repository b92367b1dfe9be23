package dev.muster.sharding.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.bridge.Forwarder.Forward;
import dev.muster.sharding.bridge.Forwarder.Position;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForwarderTest {
    @ParameterizedTest(name = "run {0}, number {1} after run 2, number 7: {2}")
    @CsvSource({"2, 8, true", "2, 7, false", "2, 6, false", "3, 1, true", "1, 9, false"})
    void each_position_is_forwarded_once_and_earlier_runs_are_ignored(long run, long number, boolean counts) {
        EntityKit<Forwarder> kit = EntityKit.of(Forwarder::new, "bills|Order|17");
        kit.ask(new Forward(new Position(2, 7), List.of()));
        kit.restart();

        kit.ask(new Forward(new Position(run, number), List.of()));

        assertThat(kit.state()).isEqualTo(counts ? new Position(run, number) : new Position(2, 7));
    }
}
